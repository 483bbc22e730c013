- name: Learn
  items:
  - href: is-it-for-me.md
  - href: tutorial.md
  - href: how-it-works.md
  - href: reference/guarantees.md
  - href: reference/glossary.md
- name: Build a web application
  items:
  - href: web/web-applications.md
  - href: web/local-development.md
  - href: web/data-protection.md
  - href: web/sessions.md
  - href: web/signalr.md
  - href: web/caching.md
  - href: web/jobs.md
  - href: web/rate-limits.md
  - href: web/service-discovery.md
- name: Use the cluster in your own code
  items:
  - href: cluster/getting-started.md
  - href: cluster/broadcasts.md
  - href: cluster/hosting.md
  - href: cluster/messaging.md
  - href: cluster/replicated-maps.md
  - href: cluster/simulation.md
  - href: cluster/coming-from-memberlist.md
- name: Run it in production
  items:
  - href: operations/deploy.md
  - href: cluster/joining.md
  - href: operations/security.md
  - href: operations/operating.md
  - href: operations/troubleshooting.md
  - href: operations/looking-into-a-cluster.md
  - href: operations/redis.md
  - href: operations/upgrading.md
  - href: operations/earlier-versions.md
- name: Reference
  items:
  - href: reference/options.md
  - href: reference/telemetry.md
- name: Samples
  items:
  - href: samples/Shop/README.md
  - href: samples/Console/README.md
  - href: samples/KeyValue/README.md
  - href: samples/ShardingWorker/README.md
  - href: samples/WebService/README.md
  - href: samples/Aspire/README.md
- name: For contributors
  items:
  - href: contributing/contributing.md
  - href: contributing/security-policy.md
  - href: design/architecture.md
  - href: design/protocol.md
  - href: contributing/tests.md
  - href: contributing/exploration.md
  - href: contributing/fuzzing.md
  - href: design/known-problems.md
- name: Measurements
  items:
  - href: measurements/benchmarks.md
  - href: measurements/reliability.md
  - href: measurements/evaluation.md

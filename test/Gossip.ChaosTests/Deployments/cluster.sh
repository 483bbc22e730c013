#!/bin/bash
# Runs a Kubernetes cluster of one node until the standard input ends. Call it in an empty network namespace.
#   cluster.sh FOLDER APPLICATION DOTNET
# It pulls nothing, has no route out, and can write neither to the machine's settings nor to its files outside FOLDER.
set -euo pipefail
folder=$1 application=$2 dotnet=$3
node=198.19.0.1 pods=198.18.0.0/24 services=198.19.1.0/24 api_service=198.19.1.1
groups=()

list_cgroups() { awk '$3 ~ /^cgroup2?$/ { print $2, $3, $4 }' /proc/mounts; }

# own_cgroup KIND OPTIONS: the path of this process in a hierarchy.
own_cgroup() {
  local names path
  while IFS=: read -r _ names path; do
    if [[ $1 == cgroup2 && -z $names || $1 == cgroup && ,$2, == *,${names%%,*},* ]]; then echo "$path"; fi
  done </proc/self/cgroup
}

# Control groups outlast their namespace. Only empty ones can be removed.
clean_up() {
  if ((${#groups[@]} > 0)); then find "${groups[@]}" -depth -type d -exec rmdir {} +; fi
  rm -rf "$folder/machine"
}

# Runs this script again in new namespaces, and in a new child of each of its control groups. All processes end with that run.
enter() {
  local path kind options group file
  trap clean_up EXIT
  while read -r path kind options; do
    group=$path$(own_cgroup "$kind" "$options")/gossip-cluster-$$
    mkdir "$group"
    groups+=("$group")
    for file in cpuset.cpus cpuset.mems; do
      if [[ $kind == cgroup && -e $group/$file ]]; then cat "$group/../$file" >"$group/$file"; fi
    done

    # By default, the whole cluster would weigh as much as one thread.
    if [[ -e $group/cpu.shares ]]; then echo 16384 >"$group/cpu.shares"; fi
  done <<<"$(list_cgroups)"

  (
    for group in "${groups[@]}"; do echo 0 >"$group/cgroup.procs"; done
    exec env -i PATH="$PATH" HOME="$folder" TMPDIR="$folder" KUBECONFIG="$folder/kubeconfig" \
      unshare --mount --uts --ipc --cgroup --pid --fork --mount-proc --kill-child bash "$0" "$folder" "$application" "$dotnet"
  )
}

# cover PATH TEXT: shows a file with this text in the place of the machine's.
cover() {
  echo "$2" >"machine/${1##*/}"
  mount --bind "machine/${1##*/}" "$1"
}

isolate_files() {
  local mounted path kind options
  mounted=$(list_cgroups)
  mount --bind "$folder" "$folder"
  cd "$folder"
  umount --lazy /sys
  mount -t sysfs -o ro sysfs /sys
  mount -t tmpfs tmpfs /sys/fs/cgroup
  while read -r path kind options; do
    mkdir -p "$path"
    mount -t "$kind" -o "$options" "$kind" "$path"
  done <<<"$mounted"

  for path in /run /var/lib /var/log /dev/shm; do
    mkdir -p "machine$path"
    mount --bind "machine$path" "$path"
    mount --make-shared "$path"
  done

  cover /etc/resolv.conf "nameserver $node"
  mount --bind /dev/null /dev/kmsg
  mount -o remount,bind,ro /
}

# Only the settings of the network namespace stay writable. The kubelet insists on six others, and is shown files with those values.
isolate_settings() {
  local path
  for path in /proc/sys /proc/sys/net/ipv[46]; do mount --bind "$path" "$path"; done
  mount -o remount,bind,ro /proc/sys
  cover /proc/sys/vm/overcommit_memory 1
  cover /proc/sys/vm/panic_on_oom 0
  cover /proc/sys/kernel/panic 10
  cover /proc/sys/kernel/panic_on_oops 1
  cover /proc/sys/kernel/keys/root_maxkeys 1000000
  cover /proc/sys/kernel/keys/root_maxbytes 25000000
}

make_network() {
  local device
  hostname node
  ip link add node type veth peer name nowhere
  for device in lo node nowhere; do ip link set "$device" up; done
  ip address add "$node/32" dev node
  ip route add "$services" dev node
  ip route add blackhole "$pods"

  # A connection that comes before the rules of kube-proxy would be tracked without them, and fail a later one from the same port.
  iptables --append OUTPUT --destination "$services" --jump REJECT
}

make_credentials() {
  local token
  token=$(openssl rand -hex 16)
  openssl req -x509 -newkey rsa:2048 -nodes -keyout ca.key -out ca.crt -subj /CN=cluster 2>/dev/null
  openssl req -x509 -newkey rsa:2048 -nodes -keyout tls.key -out tls.crt -subj /CN=node -CA ca.crt -CAkey ca.key \
    -addext basicConstraints=CA:FALSE -addext "subjectAltName=IP:$node,IP:$api_service" 2>/dev/null
  echo "$token,admin,admin,system:masters" >tokens
  cat >kubeconfig <<END
apiVersion: v1
kind: Config
current-context: test
contexts: [{ name: test, context: { cluster: test, user: test } }]
users: [{ name: test, user: { token: "$token" } }]
clusters: [{ name: test, cluster: { server: "https://$node:6443", certificate-authority: "$folder/ca.crt" } }]
END
}

configure() {
  mkdir cni logs
  cat >cni/pods.conflist <<END
{
  "cniVersion": "0.4.0", "name": "pods",
  "plugins": [{ "type": "ptp", "ipam": { "type": "host-local", "subnet": "$pods", "routes": [{ "dst": "198.18.0.0/15" }] } }]
}
END
  cat >containerd.toml <<END
version = 2
disabled_plugins = ["io.containerd.snapshotter.v1.aufs", "io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/pause:1"
restrict_oom_score_adj = true
disable_apparmor = true
cni = { conf_dir = "$folder/cni", bin_dir = "/usr/lib/cni" }
END
  cat >kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
protectKernelDefaults: true
oomScoreAdj: 0
failSwapOn: false
featureGates: { KubeletInUserNamespace: true }
evictionHard: { memory.available: 0% }
imageGCHighThresholdPercent: 100
localStorageCapacityIsolation: false
clusterDNS: [$node]
clusterDomain: cluster.local
volumePluginDir: /var/lib/plugins
enableServer: false
END

  # Answers and denials are cached for 30 s, as on AKS.
  cat >Corefile <<END
cluster.local {
  bind $node
  kubernetes {
    kubeconfig kubeconfig test
    ttl 30
  }
  cache 30
}
. {
  bind $node
  template ANY ANY {
    rcode NXDOMAIN
  }
}
END
}

# import_image NAME ENTRYPOINT: an image of layer.tar.
import_image() {
  cat >config.json <<END
{
  "os": "linux", "architecture": "$(dpkg --print-architecture)",
  "rootfs": { "type": "layers", "diff_ids": ["sha256:$(sha256sum layer.tar | cut -d' ' -f1)"] },
  "config": {
    "User": "1654", "WorkingDir": "/app", "Entrypoint": $2,
    "Env": ["ASPNETCORE_HTTP_PORTS=8080", "DOTNET_RUNNING_IN_CONTAINER=true", "DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=true"]
  }
}
END
  echo "[{ \"Config\": \"config.json\", \"RepoTags\": [\"localhost/$1:1\"], \"Layers\": [\"layer.tar\"] }]" >manifest.json
  tar -c manifest.json config.json layer.tar | ctr --namespace k8s.io images import -
}

make_images() (
  programs=("$dotnet/dotnet" "$dotnet"/shared/Microsoft.NETCore.App/*/*.so /usr/lib/*/libssl.so.3 /usr/bin/catatonit)
  mkdir -p machine/image/{etc,tmp}
  cd machine/image
  for file in "${programs[@]}" $(ldd "${programs[@]}" 2>/dev/null | grep -oP '\s\K/(usr/)?lib\S+(?= \()' | sort -u); do
    cp --dereference --parents "$file" .
  done

  cp --recursive --parents "$dotnet/host" "$dotnet/shared" .
  cp --recursive --dereference "$application" app
  chmod -R a+rX .
  chmod 1777 tmp
  echo 'app:x:1654:1654::/home/app:/bin/sh' >etc/passwd
  install -d -o 1654 -g 1654 home/app
  tar -cf ../layer.tar .
  cd ..
  import_image pause '["/usr/bin/catatonit", "-P"]'
  import_image site "[\"$dotnet/dotnet\", \"/app/Site.dll\", \"--Logging:LogLevel:Microsoft.AspNetCore=Warning\"]"
)

start() { "$@" >"$1.log" 2>&1 </dev/null & }

# await PROGRAM COMMAND...: waits until the command succeeds, or else ends with the program's log.
await() {
  local end=$((SECONDS + 120))
  until "${@:2}" &>/dev/null; do
    if ((SECONDS > end)); then
      tail -n 30 "$1.log" >&2
      exit 1
    fi
    sleep 1
  done
}

has_services() { [[ $(iptables-save -t nat) == *default/kubernetes* ]]; }

start_cluster() {
  local etcd=http://127.0.0.1:2379
  start containerd --config containerd.toml
  start etcd --data-dir /dev/shm/etcd --unsafe-no-fsync --listen-client-urls $etcd --advertise-client-urls $etcd
  start kube-apiserver --etcd-servers $etcd --advertise-address $node --service-cluster-ip-range $services \
    --tls-cert-file tls.crt --tls-private-key-file tls.key --token-auth-file tokens --authorization-mode RBAC \
    --service-account-key-file tls.key --service-account-signing-key-file tls.key --service-account-issuer node
  await containerd ctr version
  make_images
  await kube-apiserver kubectl get --raw /readyz
  start kube-controller-manager --kubeconfig kubeconfig --leader-elect=false --secure-port 0 --root-ca-file ca.crt \
    --flex-volume-plugin-dir /var/lib/plugins
  start kube-scheduler --kubeconfig kubeconfig --leader-elect=false --secure-port 0
  start kubelet --kubeconfig kubeconfig --config kubelet.yaml --node-ip $node
  start coredns
  await kubelet kubectl wait node/node --for condition=Ready
  start kube-proxy --kubeconfig kubeconfig --oom-score-adj 0 --conntrack-max-per-core 0 \
    --conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0
  await kube-proxy has_services
  await kube-controller-manager kubectl get serviceaccount default
}

# The kubelet deletes the log of a pod with the pod. A second link keeps it.
keep_logs() {
  while sleep 1; do cp --recursive --link --no-clobber machine/var/log/pods/. logs || true; done
}

if [[ -n $(ip route) ]]; then
  echo 'cluster.sh must run in an empty network namespace.' >&2
  exit 2
fi

if [[ $$ != 1 ]]; then
  enter
  exit
fi

umask 022
isolate_files
isolate_settings
make_network
make_credentials
configure
start_cluster
start keep_logs
echo ready
read -r _ || true

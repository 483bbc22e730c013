# Makes docs/measurements/benchmarks.md of what benchmarks/run has measured: the median of each figure over all repetitions, side by side.

# Never is what did not happen in the time allowed: later than any time.
def never: 1e12;

def median:
  map(select(. != null)) | sort
  | if length == 0 then null
    elif length % 2 == 1 then .[length / 2 | floor]
    else (.[length / 2 - 1] + .[length / 2]) / 2 end;

def digits($n): . * pow(10; $n) | round / pow(10; $n) | tostring;

# Three significant digits.
def short:
  if . == null then "–"
  elif . >= never / 2 then "not in 120 s"
  elif . >= 100 then digits(0)
  elif . >= 10 then digits(1)
  elif . >= 1 then digits(2)
  else digits(3) end;

def nanoseconds:
  if . == null then "–"
  elif . >= 1e6 then "\(. / 1e6 | short) ms"
  elif . >= 1e3 then "\(. / 1e3 | short) µs"
  else "\(short) ns" end;

def bytes:
  if . == null then "–"
  elif . >= 1e6 then "\(. / 1e6 | short) MB"
  elif . >= 1e3 then "\(. / 1e3 | short) kB"
  else "\(digits(0)) B" end;

def ratio($other; $ours):
  if $other == null or $ours == null or $ours == 0 or $other >= never / 2 or $ours >= never / 2 then "–"
  else "\($other / $ours | short)×" end;


# Seconds that were not enough, and what could not be measured because of that.
def seconds: if . == -1 then never else . end;
def measured: if . == -1 then null else . end;

def micro_row($title; $name):
  [$micro[] | select(.name == $name)] as $rows
  | ([$rows[] | select(.who == "gossip") | .ns] | median) as $ours
  | ([$rows[] | select(.who == "memberlist") | .ns] | median) as $go
  | "| \($title) | \($ours | nanoseconds) | \([$rows[] | select(.who == "gossip") | .bytes] | median | bytes)"
    + " | \($go | nanoseconds) | \([$rows[] | select(.who == "memberlist") | .bytes] | median | bytes) | \(ratio($go; $ours)) |";

def of($rows; $who; f): [$rows[] | select(.who == $who) | f] | median;

def cluster_row($rows; $title; f):
  of($rows; "gossip"; f) as $ours | of($rows; "memberlist"; f) as $go | of($rows; "akka"; f) as $akka
  | "| \($title) | \($ours | short) | \($go | short) | \($akka | short) | \(ratio($go; $ours)) |";

def cluster_table($n):
  [$cluster[] | select(.n == $n)] as $rows
  | "",
    "### \($n) nodes",
    "",
    "| | Gossip | memberlist | Akka.NET | memberlist ÷ Gossip |",
    "| --- | ---: | ---: | ---: | ---: |",
    cluster_row($rows; "from the first join until every node sees all, s";
      if .join_s == -1 or .converge_after_join_s == -1 then never else .join_s + .converge_after_join_s end),
    cluster_row($rows; "of that, until every join has returned, s"; .join_s | seconds),
    (cluster_row($rows; "joins that were tried again"; .join_retries) | sub("\\| [^|]*\\|$"; "| – |")),
    cluster_row($rows; "processor time until then, s"; .cpu_until_converged_s),
    cluster_row($rows; "processor time at rest, ms per node and second"; .steady_cpu_ms_per_node_s | measured),
    cluster_row($rows; "allocated at rest, kB per node and second"; .steady_allocated_kb_per_node_s | measured),
    cluster_row($rows; "resident memory of the process, MB"; .rss_mb),
    cluster_row($rows; "a twentieth (or one) killed: until all others report it, s"; if .converge_after_join_s == -1 then null else .detect_all_s | seconds end);

def ack_row($window; $title; f):
  [$acks[] | select(.window == $window)] as $rows
  | of($rows; "gossip"; f) as $ours | of($rows; "memberlist"; f) as $go
  | "| \($title) | \($ours | short) | \($go | short) |";

def message_row($bytes; $title; f; compare):
  [$messaging[] | select(.bytes == $bytes)] as $rows
  | of($rows; "gossip"; f) as $ours | of($rows; "redis"; f) as $redis
  | "| \($title) | \($ours | short) | \($redis | short) | \([$ours, $redis] | compare) | \(of($rows; "sockets"; f) | short) |";

"# Benchmarks",
"",
"Written by `benchmarks/run`; the median of \($repetitions) runs, the libraries in turn. The figures are from one machine,"
+ " where all nodes of a cluster share \($cores) cores.",
"",
"| | |",
"| --- | --- |",
"| machine | \($cores) cores, \($memory) GB of memory |",
"| Gossip | this version, .NET SDK \($dotnet), default garbage collector |",
"| memberlist | hashicorp/memberlist, Debian's package \($memberlist), \($go) |",
"| Akka.NET | Akka.Cluster \($akka), defaults |",
"",
"## Single operations",
"",
"memberlist's own encoder cannot be called from outside. Its column shows the cost of its building blocks: the same fields through"
+ " go-msgpack, its public broadcast queue, Go's LZW with a new table for each packet and Go's AES-GCM with a new cipher for each, as far as"
+ " its behaviour shows. Merging a state cannot be measured this way.",
"",
"| | Gossip | allocated | memberlist | allocated | memberlist ÷ Gossip |",
"| --- | ---: | ---: | ---: | ---: | ---: |",
micro_row("encode an alive message"; "EncodeAlive"),
micro_row("decode an alive message"; "DecodeAlive"),
micro_row("decode it for a known member"; "DecodeAliveToNews"),
micro_row("decode a compound of 10"; "DecodeCompound"),
micro_row("broadcast queue of 1,000: enqueue, fill a packet"; "QueueAndFill"),
micro_row("push/pull of 10,000 members: encode"; "EncodePushPull"),
micro_row("push/pull of 10,000 members: decode"; "DecodePushPull"),
micro_row("merge 10,000 known members"; "MergeKnown"),
micro_row("LZW, 1,120 bytes: compress"; "Compress"),
micro_row("LZW, 1,120 bytes: inflate"; "Inflate"),
micro_row("AES-256-GCM, 1,400 bytes: seal"; "Seal"),
micro_row("AES-256-GCM, 1,400 bytes: open"; "Open"),
"",
"## Pings answered",
"",
"One node in its own process. The same client sends it pings over UDP on the loopback interface, with a fixed number in flight.",
([1, 64][] as $window
  | "",
    "| \($window) in flight | Gossip | memberlist |",
    "| --- | ---: | ---: |",
    ack_row($window; "acks a second"; .acks_per_s),
    ack_row($window; "median latency, µs"; .latency_p50_us),
    ack_row($window; "99th percentile of the latency, µs"; .latency_p99_us),
    ack_row($window; "processor time of the node for each ack, µs"; .cpu_us_per_ack)),
"",
"## Messages",
"",
"Topics beside Redis pub/sub (Debian's redis-server \($redis), StackExchange.Redis): one publisher and two subscribers, each in its own process."
+ " The latency is measured at 1,000 messages a second, in turns of a second; the median turn counts. The highest rate is one that both subscribers keep up with, without losing any; the median of several searches counts."
+ " The 99th percentile and the rates vary from run to run. Bare sockets write each message directly to TCP, and show what the machine alone costs.",
([$messaging[].bytes] | unique[] as $bytes
  | "",
    "| \($bytes) bytes | Gossip | Redis | Gossip is better by | bare sockets |",
    "| --- | ---: | ---: | ---: | ---: |",
    message_row($bytes; "median latency, µs"; .median_us; ratio(.[1]; .[0])),
    message_row($bytes; "99th percentile of the latency, µs"; .p99_us; ratio(.[1]; .[0])),
    message_row($bytes; "messages a second"; .messages_per_second; ratio(.[0]; .[1]))),
"",
"## Clusters",
"",
"Real sockets on the loopback interface, all nodes in one process, defaults (LAN). All join at the same time through the first; a join that"
+ " fails is tried again after 100 ms. At rest is \($settle) s after every node sees all, measured for \($steady) s. –: not measured."
+ " In the .NET programs, Gossip's and Akka's, the thread pool does not spin ([performance.md](performance.md#at-rest)).",
([$cluster[].n] | unique[] as $n | cluster_table($n))

#!/bin/sh
# Disaster recovery for compose.yaml and kubernetes.yaml: see docs/deployment.md.
#
# The script deletes no data. It creates a new cluster in a new folder on one volume, and only then
# renames the old data folders. A node without a data folder can only join a cluster, so an
# interruption at any point cannot lead to an empty cluster.

# The variables in single quotes are expanded in the containers.
# shellcheck disable=SC2016
set -eu

USAGE='Usage: sh deploy/rescue.sh compose|kubernetes ACTION [options of docker compose or kubectl]

  restore FILE  replace the cluster with a new cluster that has the data of a backup
  inspect       after quorum loss: stop all nodes, and show the last log entry of each data folder
  recover NODE  after quorum loss: replace the cluster with a new cluster that has the data of NODE.
                NODE:FOLDER takes any folder that inspect lists, even if another has a newer log
  stop          stop all nodes
  start         start all nodes with the data that they have'

ROUNDS=300
PAUSE_SECONDS=2

# Runs in a pod instead of the node. It passes the liveness probe, and fails the readiness probe.
IDLE="process.on('SIGTERM', () => process.exit()); http.createServer((request, response) =>"
IDLE="$IDLE response.writeHead(request.url === '/livez' ? 200 : 503).end()).listen(7180, '0.0.0.0')"

usage() { echo "$USAGE" >&2 && exit 2; }
fail() { echo "$*" >&2 && exit 1; }

# Each platform has the same functions, whose arguments are the options of its command.
# `run` runs $script in a container that has the volume of $node.

compose() {
  if docker compose version >/dev/null 2>&1; then docker compose "$@"; else docker-compose "$@"; fi
}
compose_nodes() { echo n1 n2 n3; }
compose_address() { echo "$node:7101"; }
compose_has_quorum() {
  states=$(compose "$@" ps n1 n2 n3) || exit
  echo "$states" | grep -q '(healthy)'
}
compose_run() { compose "$@" run --rm -T --no-deps --entrypoint sh "$node" -ec "$script"; }
compose_stop() { compose "$@" stop n1 n2 n3; }
compose_start() { compose "$@" up --detach --no-deps n1 n2 n3; }

statefulset() {
  field=$1 && shift
  kubectl "$@" get statefulset raftcache --output "jsonpath={$field}"
}
kubernetes_nodes() {
  replicas=$(statefulset .spec.replicas "$@") || exit
  [ "$replicas" -gt 0 ] || fail "the StatefulSet has no replicas. Scale it to its usual size"
  seq -s ' ' -f raftcache-%g 0 $((replicas - 1))
}
kubernetes_address() {
  statefulset '.spec.template.spec.containers[0].args' "$@" | grep -qF "$node.raftcache-peers:" ||
    fail "the other pods could not join $node. Add its address to --join in the StatefulSet"
  echo "$node.raftcache-peers:7101"
}
kubernetes_has_quorum() {
  ready=$(statefulset .status.readyReplicas "$@") || exit
  [ "${ready:-0}" -gt 0 ]
}
kubernetes_run() { kubectl "$@" exec --stdin --container raftcache "$node" -- sh -ec "$script"; }
kubernetes_stop() {
  replace_pods "[\"node\", \"-e\", \"$IDLE\", \"--\"]" "$@"
  for pod in $nodes; do await_idle "$@"; done
}
kubernetes_start() {
  # Pods that already run their nodes are not replaced.
  current=$(statefulset '.spec.template.spec.containers[0].command[0]' "$@")
  for pod in $nodes; do current=$current$(pod_state "$@"); done
  case $current in *node*) replace_pods null "$@" ;; esac
}

# Replaces all pods with pods that have the command $1.
replace_pods() {
  container="{\"name\": \"raftcache\", \"command\": $1}" && shift
  kubectl "$@" delete configmap raftcache-first-start --ignore-not-found
  generation=$(kubectl "$@" patch statefulset raftcache --output 'jsonpath={.metadata.generation}' \
    --patch "{\"spec\": {\"template\": {\"spec\": {\"containers\": [$container]}}}}")
  kubectl "$@" wait statefulset raftcache --for "jsonpath={.status.observedGeneration}=$generation"
  kubectl "$@" delete pods --selector app.kubernetes.io/name=raftcache --timeout 10m
}

pod_state() {
  kubectl "$@" get pod "$pod" --ignore-not-found \
    --output 'jsonpath={.status.phase} {.spec.containers[0].command[0]}'
}

await_idle() {
  echo "waiting until $pod runs without its node"
  for _ in $(seq "$ROUNDS"); do
    if [ "$(pod_state "$@")" = "Running node" ]; then return; fi
    sleep "$PAUSE_SECONDS"
  done
  fail "$pod does not start: see kubectl describe pod $pod"
}

stop() {
  advice="No data was changed, but the nodes may be stopped. Correct the error and run this command"
  advice="$advice again, or start the nodes with the action \"start\"."
  "${platform}_stop" "$@" </dev/null
}

# `raftcache recover` cannot check this by itself once all nodes are stopped.
require_quorum_loss() {
  if "${platform}_has_quorum" "$@"; then
    fail "nothing was changed, because a node is ready, so the cluster has a quorum." \
      "If the quorum was lost only moments ago, run this command again in a minute"
  fi
}

# A corrupt backup must not stop a cluster that works. Any node that runs can verify the backup.
require_valid_backup() {
  "${platform}_has_quorum" "$@" || return 0
  script="raftcache restore - --check"
  for node in $nodes; do
    if "${platform}_run" "$@" <"$argument"; then return; fi
  done
  fail "nothing was changed, because no node could verify $argument"
}

# Prints a line for each folder that matches $folders, on each volume. Log messages are skipped.
list_logs() {
  for node in $nodes; do
    script="for folder in $folders; do
      raftcache recover --data \"\$folder\" --to $new 2>&1 | while read -r line; do
        case \$line in timestamp=* | '{'*) ;; *) echo $node: \"\$line\" && break ;; esac
      done
    done"
    "${platform}_run" "$@" </dev/null || exit
  done
}

# As in an election, logs are compared by the term of their last entry, and then by its index.
require_newest_log() {
  folders=$data
  logs=$(list_logs "$@")
  echo "$logs"
  ends=$(echo "$logs" | sed -n 's/^\([^:]*\):.* up to \([0-9]*\) (term \([0-9]*\)).*/\3 \2 \1/p')
  [ -n "$ends" ] || fail "no node has current data. Choose a folder that the action \"inspect\" lists"
  newest=$(echo "$ends" | sort -n -k 1,1 -k 2,2 | tail -n 1)
  echo "$ends" | grep -qx "${newest% *} $source" ||
    fail "${newest##* } has a newer log than $source. Recover from ${newest##* }"
}

# Renames the old data folders, and starts the new cluster from $new on the volume of $source. That
# volume comes last, so that an interrupted recovery can be repeated from the same folder.
switch() {
  advice="The recovery is incomplete. No data was deleted. Run this command again."
  retire="rm -f \"\${RAFTCACHE_DATA%/*}/first-start\"
    if [ -e $data ]; then mv $data $old; echo kept the old data of \$name in $old; fi"
  sync='sync "${RAFTCACHE_DATA%/*}"'
  for node in $nodes; do
    script="name=$node; $retire; $sync"
    if [ "$node" != "$source" ]; then "${platform}_run" "$@" </dev/null; fi
  done
  advice="$advice If the old data of $source was already renamed, \"recover\" needs its new name:"
  advice="$advice $source:node.old-$stamp"
  node=$source script="name=$source; $retire; mv $new $data; $sync"
  "${platform}_run" "$@" </dev/null
  advice="The new cluster is in place. Start its nodes with the action \"start\"."
  "${platform}_start" "$@"
  echo "$source is starting the new cluster, and the other nodes will join it"
}

[ $# -ge 2 ] || usage
platform=$1 action=$2 && shift 2
case $platform in compose | kubernetes) ;; *) usage ;; esac
case $action in
  restore | recover) [ $# -ge 1 ] || usage && argument=$1 && shift ;;
  inspect | stop | start) ;;
  *) usage ;;
esac
if [ "$platform" = compose ] && [ $# = 0 ]; then set -- --file "$(dirname "$0")/compose.yaml"; fi

advice=
trap '[ $? = 0 ] || [ -z "$advice" ] || echo "$advice" >&2' EXIT
trap 'exit 1' HUP INT TERM

stamp=$(date -u +%Y%m%dT%H%M%SZ)-$$
data='"$RAFTCACHE_DATA"'
new=$data.new-$stamp old=$data.old-$stamp
nodes=$("${platform}_nodes" "$@")

# The output of `restore` and `recover` explains how to start a node by hand, and is left out.
case $action in
  restore)
    [ -f "$argument" ] && [ -r "$argument" ] || fail "$argument is not a file that you can read"
    source=${nodes%% *} && node=$source
    address=$("${platform}_address" "$@")
    require_valid_backup "$@"
    stop "$@"
    node=$source
    # After a failure, the new folder keeps Compose from treating empty volumes as a first start.
    script="mkdir -m 700 $new; raftcache restore - --data $new --id $node --listen $address"
    "${platform}_run" "$@" <"$argument" >/dev/null
    switch "$@"
    ;;
  recover)
    source=${argument%%:*} && node=$source
    case " $nodes " in *" $node "*) ;; *) fail "there is no node $node. Choose from: $nodes" ;; esac
    address=$("${platform}_address" "$@")
    require_quorum_loss "$@"
    stop "$@"
    case $argument in
      *:*[!A-Za-z0-9.-]*) fail "give only the name of the folder, as in $source:node.old-TIME" ;;
      *:*) from='"${RAFTCACHE_DATA%/*}"'/${argument#*:} ;;
      *) from=$data && require_newest_log "$@" ;;
    esac
    script="raftcache recover --data $from --to $new --listen $address --force"
    "${platform}_run" "$@" </dev/null >/dev/null
    switch "$@"
    ;;
  inspect)
    require_quorum_loss "$@"
    stop "$@"
    folders="$data*"
    list_logs "$@"
    ;;
  stop) stop "$@" ;;
  start) "${platform}_start" "$@" ;;
esac

#!/bin/sh
# Disaster recovery for compose.yaml and kubernetes.yaml: see docs/recovery.md.
#
# The script deletes no data. It creates a new cluster in a new folder on one volume, and only then
# renames the old data folders. A node without a data folder can only join a cluster, so an
# interruption at any point cannot lead to an empty cluster. Before it stops a node, it checks all
# that can be checked while the nodes run. Only the action `stop` checks nothing.

# The variables in single quotes are expanded in the containers.
# shellcheck disable=SC2016
set -eu

USAGE='Usage: sh deploy/rescue.sh compose|kubernetes ACTION [options of docker compose or kubectl]

  restore FILE  replace the cluster with a new cluster that has the data of a backup
  inspect       after quorum loss: stop all nodes, and show the last log entry of each data folder
  recover NODE  after quorum loss: replace the cluster with a new cluster that has the data of NODE.
                NODE:FOLDER takes any folder that inspect lists, even if another has a newer log.
                NODE --before INDEX discards that log entry and all later entries
  retire POD --host-is-off
                on Kubernetes: give POD an empty volume, and keep its old volume out of use
  stop          stop all nodes
  start         start all nodes with the data that they have'

ROUNDS=300
# The action `stop` does not wait long for a pod, because its host may be down.
STOP_ROUNDS=20
PAUSE_SECONDS=2

# Runs in a pod instead of the node. It passes the liveness probe, and fails the readiness probe.
IDLE="process.on('SIGTERM', () => process.exit()); http.createServer((request, response) =>"
IDLE="$IDLE response.writeHead(request.url === '/livez' ? 200 : 503).end()).listen(7180)"

CONTAINER='containers[?(@.name=="raftcache")]'
STATUS='.status.containerStatuses[?(@.name=="raftcache")].state'
READY='{.status.conditions[?(@.type=="Ready")].status}'
POD="{.spec.nodeName},{.metadata.deletionTimestamp},{.metadata.labels.controller-revision-hash}"
POD="$POD,{.status.phase}{$STATUS.waiting.reason}{$STATUS.terminated.exitCode},$READY"
POD="$POD{.status.conditions[?(@.type==\"ContainersReady\")].status},{.spec.$CONTAINER.command}"
HOST=$READY',{.spec.taints[?(@.effect=="NoSchedule")].key}'
HOSTS_HELP='See "Hosts that are unreachable" in docs/recovery.md'

usage() { echo "$USAGE" >&2 && exit 2; }
fail() { echo "$*" >&2 && exit 1; }
warn() { echo "warning: $*" >&2; }
refuse() { fail "nothing was changed, because $*"; }
contains() { case " $1 " in *" $2 "*) ;; *) return 1 ;; esac }

# Each platform has the same functions, whose arguments are the options of its command.
# `run` runs $script in a container that has the volume of $node.
# `check` fails if a container could not be started again, and sets $running to the nodes that run.

compose() {
  if docker compose version >/dev/null 2>&1; then docker compose "$@"; else docker-compose "$@"; fi
}
compose_nodes() { echo n1 n2 n3; }
compose_address() { echo "$node:7101"; }
compose_has_quorum() {
  states=$(compose "$@" ps n1 n2 n3) || exit
  echo "$states" | grep -q '(healthy)'
}
compose_check() {
  services=$(compose "$@" ps --services --filter status=running | xargs)
  for node in $nodes; do contains "$services" "$node" && running="$running $node"; done
  node=n1 script='raftcache --version'
  compose_run "$@" </dev/null >/dev/null || refuse "no container starts. Check the image"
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
  first=$(statefulset .spec.ordinals.start "$@") || exit
  seq "${first:-0}" $((${first:-0} + replicas - 1)) | sed 's/^/raftcache-/' | xargs
}
kubernetes_address() {
  statefulset ".spec.template.spec.$CONTAINER.args" "$@" | grep -qF "$node.raftcache-peers:" ||
    fail "the other pods could not join $node. Add its address to --join in the StatefulSet"
  echo "$node.raftcache-peers:7101"
}
kubernetes_has_quorum() {
  ready=$(statefulset .status.readyReplicas "$@") || exit
  [ "${ready:-0}" -gt 0 ]
}
kubernetes_run() { kubectl "$@" exec --stdin --container raftcache "$node" -- sh -ec "$script"; }
kubernetes_check() {
  check_claims "$@"
  check_secrets "$@"
  wanted=$(statefulset .status.updateRevision "$@") old_states='' new_states='' unstarted=''
  tolerated=$(statefulset 'range .spec.template.spec.tolerations[*]}:{.key} {end' "$@")
  for node in $nodes; do
    check_pod "$@"
    [ -n "$host_fields" ] || warn "cannot read the Node $host. Check that it is ready and not cordoned"
    if [ "$revision" = "$wanted" ]; then
      new_states="$new_states $state"
    else
      old_states="$old_states $state"
    fi
  done
  # If no node runs, new pods make nothing worse.
  case $old_states$new_states in *ready* | *running*) ;; *) return ;; esac
  [ -z "$unstarted" ] || refuse "$unstarted. Wait until it runs, or see kubectl describe pods"
  # After an interrupted run, the temporary command is the only change.
  if is_idle "$(statefulset ".spec.template.spec.$CONTAINER.command" "$@")"; then return; fi
  # A pod with the current template must have got as far as the best outdated pod.
  for state in ready running; do
    if contains "$new_states" "$state"; then return; fi
    ! contains "$old_states" "$state" ||
      refuse "the StatefulSet has a change with which no pod is $state yet, so new pods may not" \
        "start. Run rollout.sh, or kubectl rollout undo statefulset raftcache. If you know that the" \
        "change is harmless, run the action \"stop\" first"
  done
}
kubernetes_stop() {
  set_command "[\"node\", \"-e\", \"$IDLE\", \"--\"]" "$@"
  stopping=''
  for node in $nodes; do
    read_pod "$@"
    [ "$state" = idle ] || stopping="$stopping $node"
  done
  delete_pods "$stopping" "$@"
  await_idle "$@"
}
kubernetes_start() {
  if is_idle "$(statefulset ".spec.template.spec.$CONTAINER.command" "$@")"; then
    set_command null "$@"
  fi
  # Pods that already run their nodes are not replaced.
  starting=''
  for node in $nodes; do
    read_pod "$@"
    if is_idle "$command"; then starting="$starting $node"; fi
  done
  delete_pods "$starting" "$@"
}

is_idle() { case $1 in *http.createServer*) ;; *) return 1 ;; esac }

# Sets $state, $host, $host_fields, $taints, $revision and $command for the pod $node. A user who may
# not read Nodes still sees most lost hosts: their pods lose Ready, but keep ContainersReady.
read_pod() {
  fields=$(kubectl "$@" get pod "$node" --ignore-not-found --output "jsonpath=$POD") || exit
  IFS=, read -r host deleted revision phase conditions command <<END
$fields
END
  host_fields=${host:+$(kubectl "$@" get node "$host" --output "jsonpath=$HOST" 2>/dev/null || :)}
  taints=${host_fields#*,}
  case ${host:+scheduled},${host_fields%,*},$conditions,$deleted,$phase in
    ,*) state=unscheduled ;;
    scheduled,Unknown,* | scheduled,False,* | scheduled,,FalseTrue,*) state=unreachable ;;
    *,TrueTrue,,Running) state=ready ;;
    *,,Running) state=running ;;
    *,,RunningCrashLoopBackOff | *,,Running[0-9]*) state=crashing ;;
    *Z,*) state=terminating ;;
    *) state='not started' ;;
  esac
  if contains 'ready running' "$state" && is_idle "$command"; then state=idle; fi
}

# Every volume must be reached, because a volume that is left out could start the old cluster again.
# A claim that still waits for a volume has no data.
check_claims() {
  fields='{.metadata.name},{.status.phase}{.spec.volumeName},{.metadata.deletionTimestamp}'
  claims=$(kubectl "$@" get pvc --output "jsonpath={range .items[*]}$fields {end}")
  for claim in $claims; do
    name=${claim%%,*} && node=${name#data-}
    case ${name#data-raftcache-} in *[!0-9]* | "$name") continue ;; esac
    case $claim in
      *,Pending,) continue ;;
      *Z) refuse "the claim $name is being deleted, so stopping $node could delete its data." \
        "Set the reclaim policy of its volume to Retain, and delete the pod" ;;
    esac
    contains "$nodes" "$node" || refuse "the claim $name has no pod, and its data could start the" \
      "old cluster again. Scale the StatefulSet back, or retire $node. $HOSTS_HELP"
  done
}

# A pod keeps running when its Secret is deleted, but a new pod does not start.
check_secrets() {
  fields='range .spec.template.spec.volumes[*]}{.secret.optional}:{.secret.secretName} {end'
  for secret in $(statefulset "$fields" "$@"); do
    case $secret in true:* | *:) continue ;; esac
    said=$(kubectl "$@" get secret "${secret#*:}" 2>&1) || case $said in
      *NotFound*) refuse "new pods need the Secret ${secret#*:}. Create it" ;;
      *) warn "cannot read the Secret ${secret#*:}. Check that it exists" ;;
    esac
  done
}

# Kubernetes takes a minute to notice that a host is down, so a command has to run in the pod.
check_pod() {
  files=$(statefulset ".spec.template.spec.$CONTAINER.args[*]" "$@" | tr ' ' '\n' |
    sed -n 's|^--[a-z-]*-file=\([A-Za-z0-9/._-]*\)$|\1|p' | xargs)
  script="for file in $files \${RAFTCACHE_REQUIREPASS_FILE-}; do : <\"\$file\"; done"
  # The first attempts may meet a pod that is just being created, or a container that crashes.
  for _ in 1 2 3; do
    read_pod "$@"
    [ "$state" != unreachable ] || refuse "$host, the host of $node, is unreachable. $HOSTS_HELP"
    for taint in $taints; do
      contains "$tolerated" ":$taint" || contains "$tolerated" : ||
        refuse "$host is cordoned or tainted ($taint), so $node may not start again. Remove the taint"
    done
    case $state in
      crashing) return ;;
      ready | running | idle)
        if kubernetes_run "$@" </dev/null; then running="$running $node" && return; fi
        problem="cannot run a command, or lacks a file of its Secret" ;;
      unscheduled) problem="is unscheduled" ;;
      *) unstarted="$node is $state" && return ;;
    esac
    sleep "$PAUSE_SECONDS"
  done
  refuse "$node $problem: see kubectl describe pod $node"
}

# Gives new pods the command $1.
set_command() {
  container="{\"name\": \"raftcache\", \"command\": $1}" && shift
  kubectl "$@" delete configmap raftcache-first-start --ignore-not-found
  generation=$(kubectl "$@" patch statefulset raftcache --output 'jsonpath={.metadata.generation}' \
    --patch "{\"spec\": {\"template\": {\"spec\": {\"containers\": [$container]}}}}")
  kubectl "$@" wait statefulset raftcache --for "jsonpath={.status.observedGeneration}=$generation"
}

# Does not wait, because a pod on an unreachable host stays until the host returns.
delete_pods() {
  pods=$1 && shift
  # shellcheck disable=SC2086
  [ -z "$pods" ] || kubectl "$@" delete pods $pods --ignore-not-found --wait=false
}

await_idle() {
  echo "waiting until the pods run without their nodes"
  if [ "$action" = stop ]; then rounds=$STOP_ROUNDS; else rounds=$ROUNDS; fi
  for _ in $(seq "$rounds"); do
    late='' unconfirmed='' awaited=''
    for node in $nodes; do
      read_pod "$@"
      [ "$state" = idle ] || late="$late $node is $state."
      [ -z "$host" ] || is_idle "$command" || unconfirmed="$unconfirmed $node"
      case $state in idle | unreachable) ;; *) awaited=yes ;; esac
    done
    [ -n "$awaited" ] || break
    sleep "$PAUSE_SECONDS"
  done
  [ -n "$late" ] || return 0
  [ "$action" = stop ] || fail "not all volumes can be reached:$late See kubectl describe pods"
  warn "${late# } See kubectl describe pods"
  [ $((2 * $(echo "$unconfirmed" | wc -w))) -le "$(echo "$nodes" | wc -w)" ] ||
    fail "these nodes may still run, and form a quorum:$unconfirmed. Turn their hosts off"
}

# A single pod needs a quorum, because the StatefulSet may have been shrunk to an outdated survivor.
other_pod_has_data() (
  case $nodes in *' '*) script="[ -e $data/identity ]" ;; *) script='raftcache backup -' ;; esac
  for node in $nodes; do
    read_pod "$@"
    if contains 'ready running idle' "$state" && kubernetes_run "$@"; then return; fi
  done </dev/null >/dev/null
  return 1
)

# A survivor's pod has no host after a drain, or if the StatefulSet was shrunk to another pod.
check_volume_host() {
  fields='.spec.nodeAffinity.required.nodeSelectorTerms[*].*[?(@.operator=="In")].values[*]'
  hosts=$(kubectl "$@" get pv "$volume" --output "jsonpath={$fields}")
  case $(for host in $hosts; do
    kubectl "$@" get node "$host" --ignore-not-found --output "jsonpath=$READY" || :
    kubectl "$@" get nodes -l "kubernetes.io/hostname=$host" --output "jsonpath={.items[*]${READY#?}" || :
  done) in
    *True*) other_pod_has_data "$@" || refuse "the volume of $node is on $hosts, which is reachable," \
      "and may have the last copy of the data. Check which pods have survived. $HOSTS_HELP" ;;
    '') warn "cannot check that the host of the volume $volume is off. $HOSTS_HELP" ;;
  esac
}

# Deleting a claim usually deletes its data. A retained volume keeps its data and its claimRef, so
# no other claim can bind it.
retire_volume() {
  read_pod "$@"
  case $state in unreachable | unscheduled) ;; *)
    refuse "the host of $node is reachable. If the host has only just failed, wait a minute" ;;
  esac
  volume=$(kubectl "$@" get pvc "data-$node" --ignore-not-found --output 'jsonpath={.spec.volumeName}')
  [ -n "$volume" ] || { echo "$node has no volume" && return; }
  [ "$state" = unreachable ] || check_volume_host "$@"
  policy=persistentVolumeReclaimPolicy
  advice="No data was deleted. Correct the error, and run this command again."
  kubectl "$@" patch pv "$volume" --patch "{\"spec\": {\"$policy\": \"Retain\"}}"
  [ "$(kubectl "$@" get pv "$volume" --output "jsonpath={.spec.$policy}")" = Retain ] ||
    fail "the claim of $node is kept, because the reclaim policy of $volume is not Retain"
  kubectl "$@" delete configmap raftcache-first-start --ignore-not-found
  kubectl "$@" delete pvc "data-$node" --wait=false
  kubectl "$@" delete pod "$node" --force --ignore-not-found
  kubectl "$@" wait pv "$volume" --for jsonpath=.status.phase=Released --timeout 2m
  echo "kept the old data of $node in the volume $volume. Do not remove its claimRef"
}

stop() {
  advice="No data was changed, but the nodes may be stopped. Correct the error and run this command"
  advice="$advice again, or start the nodes with the action \"start\"."
  "${platform}_stop" "$@" </dev/null
}

# `raftcache recover` cannot check this by itself once all nodes are stopped.
require_quorum_loss() {
  if "${platform}_has_quorum" "$@"; then
    refuse "a node is ready, so the cluster has a quorum. If the quorum was lost only moments ago," \
      "run this command again in a minute. To discard writes on purpose, run \"stop\" first"
  fi
}

# A check that has failed says nothing if the container of $node has crashed in the meantime.
still_runs() (script='raftcache --version' && "${platform}_run" "$@" </dev/null >/dev/null 2>&1)

# A corrupt backup must not stop a cluster that works. Any node that runs can verify the backup.
require_valid_backup() {
  [ -n "$running" ] || return 0
  script="raftcache restore - --check" rejected=''
  for node in $running; do
    if "${platform}_run" "$@" <"$argument"; then return; fi
    if still_runs "$@"; then rejected=yes; fi
  done
  if [ -n "$rejected" ] || "${platform}_has_quorum" "$@"; then
    refuse "no node could verify $argument"
  fi
}

# Refuses with the reason $1 if $script fails on the volume of $source. A stopped node is skipped.
require_on_source() {
  reason=$1 node=$source && shift
  if ! contains "$running" "$node" || "${platform}_run" "$@" </dev/null; then return; fi
  if still_runs "$@" || "${platform}_has_quorum" "$@"; then refuse "$reason"; fi
}

# Prints a line for each folder that matches $folders, on each volume. Log messages are skipped.
list_logs() {
  for node in $nodes; do
    script="for folder in $folders; do
      said=\$(raftcache recover --data \"\$folder\" --to $new $format 2>&1) || :
      printf '%s\\n' \"\$said\" | while read -r line; do
        case \$line in timestamp=* | '{'*'\"level\":'*) ;; *) echo $node: \"\$line\" && break ;; esac
      done
    done"
    "${platform}_run" "$@" </dev/null || exit
  done
}

# As in an election, logs are compared by the term of their last entry, and then by its index.
require_newest_log() {
  folders=$data format=--json
  logs=$(list_logs "$@")
  logs=$(echo "$logs" |
    sed 's/{.*"last_index":\([0-9]*\),"last_term":\([0-9]*\).*/entries up to \1 (term \2)/')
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
  restore | recover | retire) [ $# -ge 1 ] || usage && argument=$1 && shift ;;
  inspect | stop | start) ;;
  *) usage ;;
esac
before='' confirmed='' previous=''
for word; do
  shift
  case $action,$previous,$word in
    recover,--before,* | recover,*,--before=*) before=--before=${word#--before=} ;;
    recover,*,--before) before=--before= ;;
    retire,*,--host-is-off) confirmed=yes ;;
    *) set -- "$@" "$word" ;;
  esac
  previous=$word
done
case $before in *= | *=0* | *=*[!0-9]*) usage ;; esac
if [ "$platform" = compose ] && [ $# = 0 ]; then set -- --file "$(dirname "$0")/compose.yaml"; fi

advice=
trap '[ $? = 0 ] || [ -z "$advice" ] || echo "$advice" >&2' EXIT
trap 'exit 1' HUP INT TERM

stamp=$(date -u +%Y%m%dT%H%M%SZ)-$$
data='"$RAFTCACHE_DATA"'
new=$data.new-$stamp old=$data.old-$stamp
nodes=$("${platform}_nodes" "$@")
running=''

# The output of `restore` and `recover` explains how to start a node by hand, and is left out.
case $action in
  restore)
    [ -f "$argument" ] && [ -r "$argument" ] || fail "$argument is not a file that you can read"
    "${platform}_check" "$@"
    source=${nodes%% *} && node=$source
    address=$("${platform}_address" "$@")
    require_valid_backup "$@"
    script="[ \$((\$(stat -f -c '%a * %S' \"\${RAFTCACHE_DATA%/*}\"))) -gt $(wc -c <"$argument") ]"
    require_on_source "the volume of $source has no room for the backup. Free disk space" "$@"
    stop "$@"
    node=$source
    # After a failure, the new folder keeps Compose from treating empty volumes as a first start.
    script="mkdir -m 700 $new; raftcache restore - --data $new --id $node --listen $address"
    "${platform}_run" "$@" <"$argument" >/dev/null
    switch "$@"
    ;;
  recover)
    source=${argument%%:*} && node=$source
    contains "$nodes" "$node" || fail "there is no node $node. Choose from: $nodes"
    case $argument in
      *:*[!A-Za-z0-9.-]*) fail "give only the name of the folder, as in $source:node.old-TIME" ;;
      *:*) from='"${RAFTCACHE_DATA%/*}"'/${argument#*:} ;;
      *) from=$data ;;
    esac
    address=$("${platform}_address" "$@")
    require_quorum_loss "$@"
    "${platform}_check" "$@"
    script="[ -e $from/identity ]"
    require_on_source "$argument does not contain the data of a node. See the action \"inspect\"" "$@"
    stop "$@"
    # A node that has the entry of --before also has all entries that are to be kept.
    if [ "$argument$before" = "$source" ]; then require_newest_log "$@"; fi
    node=$source script="raftcache recover --data $from --to $new --listen $address $before --force"
    "${platform}_run" "$@" </dev/null >/dev/null
    switch "$@"
    ;;
  inspect)
    require_quorum_loss "$@"
    "${platform}_check" "$@"
    stop "$@"
    folders="$data*" format=''
    list_logs "$@"
    ;;
  retire)
    [ "$platform" = kubernetes ] || usage
    node=$argument
    case ${node#raftcache-} in '' | *[!0-9]*) fail "$node is not a pod of the StatefulSet" ;; esac
    [ -n "$confirmed" ] || refuse "--host-is-off is missing. First turn the host of $node off:" \
      "a node that still runs could keep the old cluster alive. $HOSTS_HELP"
    retire_volume "$@"
    ;;
  stop) stop "$@" ;;
  start) "${platform}_start" "$@" ;;
esac

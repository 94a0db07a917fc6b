#!/bin/sh
# Replaces the pods of deploy/kubernetes.yaml that are older than their StatefulSet: see
# docs/deployment.md. It evicts them, so the disruption budget lets a ready pod go only while all
# others are ready. The budget does not protect a pod that is briefly not ready, so the script also
# waits until the new pods work.
set -eu

USAGE='Usage: sh deploy/rollout.sh [--pause SECONDS] [options of kubectl, such as --namespace NAME]'

ROUNDS=900
ROUND_SECONDS=2
# A new container has started if it runs for this many rounds. A wrong flag ends it sooner.
START_ROUNDS=5
EVICTION='{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "%s"}}'
STATE='{.metadata.namespace},{.metadata.generation},{.status.observedGeneration},{.spec.replicas}'
STATE=$STATE',{.status.updateRevision},{.spec.template.spec.containers[?(@.name=="raftcache")].command}'
SECRETS='{range .spec.template.spec.volumes[*]}{.secret.optional}:{.secret.secretName} {end}'
# Only the names, so that `sh -x` prints no secret.
# shellcheck disable=SC2016
KEYS='go-template={{range $key, $_ := .data}}"{{$key}}"{{end}}'
STATUS='.status.containerStatuses[?(@.name=="raftcache")]'
POD='{.metadata.name},{.metadata.labels.controller-revision-hash},{.metadata.deletionTimestamp}'
POD=$POD',{.status.conditions[?(@.type=="Ready")].status},{.spec.nodeName}'
POD=$POD",{.status.phase}{$STATUS.state.waiting.reason}{$STATUS.state.terminated.exitCode}"
POD=$POD",{$STATUS.restartCount},{.metadata.creationTimestamp}"
POD=$POD',{.status.conditions[?(@.type=="Ready")].lastTransitionTime}'

fail() { echo "$*" >&2 && exit 1; }
contains() { case " $1 " in *" $2 "*) ;; *) return 1 ;; esac }
warn_unreadable() {
  contains "$warned" "$1" || echo "warning: cannot read $1. Check that $2" >&2
  warned="$warned $1"
}

# Prints a line for each pod: its name, "old" or "new", its state, its number of restarts, and the
# times of its creation and of the last change of its readiness.
list_pods() {
  lines=$(kubectl "$@" get pods --selector app.kubernetes.io/name=raftcache \
    --output "jsonpath={range .items[*]}$POD{\"\\n\"}{end}") || exit
  echo "$lines" | awk -F , -v revision="$revision" 'NF {
    state = $3 ? "terminating" : $4 == "True" ? "ready" : $6 == "Running" ? "running" : "failing"
    print $1, ($2 == revision ? "new" : "old"), ($5 == "" ? "unscheduled" : state), $7 + 0, $8, $9
  }'
}

# Prints the names of the pods whose lines match the pattern $1.
named() { echo "$pods" | awk "/ $1 / { printf \"%s%s\", gap, \$1; gap = \" \" }"; }

# Prints the outdated pods that are ready, or were still ready when a new pod was created.
working_pods() {
  since=$(echo "$pods" | awk '/ new / { print $5 }' | sort | tail -n 1)
  echo "$pods" | awk -v since="$since" '/ old ready / || / old / && $5 < since && since < $6 { print $1 }'
}

# Prints the field $2 of the object $1. Fails silently, because the user may lack the permission.
field() {
  object=$1 path=$2 && shift 2
  kubectl "$@" get "${object%/*}" "${object#*/}" --output "jsonpath={$path}" 2>/dev/null
}

# Fails if the successor of $pod is known not to start. An unreadable object is only a warning.
require_successor() {
  case $command in *http.createServer*)
    fail "rescue.sh has stopped the nodes. Finish the recovery, or run its action \"start\"" ;;
  esac
  for secret in $(kubectl "$@" get statefulset raftcache --output "jsonpath=$SECRETS"); do
    case $secret in true:* | *:) continue ;; esac
    said=$(kubectl "$@" get secret "${secret#*:}" 2>&1) || case $said in
      *NotFound*) fail "$pod is kept, because a new pod needs the Secret ${secret#*:}. Create it" ;;
      *) warn_unreadable "the Secret ${secret#*:}" "it exists and has all its keys" ;;
    esac
  done
  mounted=$(field statefulset/raftcache '..volumes[?(@.name=="secrets")].secret.secretName' "$@" || :)
  if [ -n "$mounted" ] && keys=$(kubectl "$@" get secret "$mounted" --output "$KEYS" 2>/dev/null); then
    for key in $(field statefulset/raftcache .spec.template.spec "$@" |
      grep -oE '/etc/raftcache/(password|cluster-secret)"'); do
      case $keys in *\""${key##*/}"*) ;; *) fail "$pod is kept, because its Secret lacks \"${key##*/}" ;; esac
    done
  fi
  host=$(field "pod/$pod" .spec.nodeName "$@" || :) cordoned=''
  [ -z "$host" ] || cordoned=$(field "node/$host" .spec.unschedulable "$@") ||
    warn_unreadable Nodes "no host is cordoned"
  if [ -n "$cordoned" ]; then
    label=$(field "node/$host" '.metadata.labels.kubernetes\.io/hostname' "$@" || :)
    affinity=$(field "pv/$(field "pvc/data-$pod" .spec.volumeName "$@")" .spec.nodeAffinity "$@") ||
      warn_unreadable "the volume of $pod" "it can move from $host, which is cordoned"
    case $affinity in *\""$host"\"* | *\""$label"\"*)
      fail "$pod is kept, because its volume is on $host, which is cordoned. Uncordon the host" ;;
    esac
  fi
  deleted=$(field "pvc/data-$pod" .metadata.deletionTimestamp "$@") ||
    warn_unreadable "the claim of $pod" "it is not being deleted"
  [ -z "$deleted" ] ||
    fail "$pod is kept, because its claim is being deleted, so it would lose its data." \
      "See \"A pod that lost its volume\" in docs/recovery.md"
}

evict() {
  require_successor "$@"
  # shellcheck disable=SC2059
  if said=$(printf "$EVICTION" "$pod" | kubectl "$@" create --filename - \
    --raw "/api/v1/namespaces/$namespace/pods/$pod/eviction" 2>&1); then
    echo "$pod is being replaced"
    replaced=yes must_pause=yes
  else
    case $said in *TooManyRequests* | *NotFound*) ;; *) fail "$said" ;; esac
  fi
}

# Prints the outdated pods that may go now.
choose_pods() {
  # No pod is ready without a quorum, so the repair of a cluster cannot wait for a ready pod.
  broken='' chosen=''
  if [ "$steady" -ge "$START_ROUNDS" ]; then
    broken=$(named 'old (unscheduled|failing|running)')
  elif [ -z "$(named 'new (unscheduled|failing|running)')" ]; then
    broken=$(named 'old (unscheduled|failing)')
  fi
  for pod in $broken; do contains "$worked" "$pod" || chosen="$chosen $pod"; done
  [ -z "$chosen" ] || { echo "$chosen" && return; }
  # Otherwise one pod goes, when the previous replacement is complete. Ready pods go last.
  settled=$(named '(new ready|old (unscheduled|failing|running|ready))' | wc -w)
  if [ "$settled" -ge "$replicas" ]; then
    echo "$(named 'old (unscheduled|failing|running)') $(named 'old ready')" | awk '{ print $1 }'
  fi
}

pause=0 previous=''
for word; do
  shift
  case $previous,$word in
    --pause,* | *,--pause=*) pause=${word#--pause=} ;;
    *,--pause) pause='' ;;
    *,--help | *,-h) echo "$USAGE" && exit ;;
    *) set -- "$@" "$word" ;;
  esac
  previous=$word
done
case $pause in '' | *[!0-9]*) echo "$USAGE" >&2 && exit 2 ;; esac

# Without the budget, a drain could stop a second pod.
kubectl "$@" get poddisruptionbudget raftcache >/dev/null

told='' warned='' worked='' started='' steady=0 replaced='' must_pause=yes
for _ in $(seq "$ROUNDS"); do
  state=$(kubectl "$@" get statefulset raftcache --output "jsonpath=$STATE")
  IFS=, read -r namespace generation observed replicas revision command <<END
$state
END
  # Until the controller has seen the last change, the revision is outdated.
  [ "$observed" = "$generation" ] || { sleep "$ROUND_SECONDS" && continue; }
  pods=$(list_pods "$@")
  outdated=$(named old) ready=$(($(named ready | wc -w)))
  if [ -z "$outdated" ] && [ "$ready" = "$replicas" ]; then
    [ -n "$replaced" ] || echo "no pod was replaced. After a change of a Secret, first run:" \
      "kubectl rollout restart statefulset raftcache"
    echo "all pods are up to date and ready"
    exit 0
  fi
  if [ "$pause" != 0 ] && [ "$must_pause $ready" = "yes $replicas" ] && [ -n "$(named new)" ]; then
    echo "pausing for $pause s before the next pod"
    sleep "$pause"
    must_pause='' && continue
  fi

  for pod in $(working_pods); do contains "$worked" "$pod" || worked="$worked $pod"; done
  running=$(echo "$pods" | awk '/ new (running|ready) / { print $1, $4 }')
  if [ -n "$running" ] && [ "$running" = "$started" ]; then steady=$((steady + 1)); else steady=0; fi
  started=$running
  for pod in $(choose_pods); do evict "$@"; done

  unready=$(named '(terminating|unscheduled|failing|running)')
  waiting="waiting: $ready of $replicas pods are ready"
  waiting="$waiting${unready:+. Not ready: $unready}${outdated:+. Outdated: $outdated}"
  [ "$waiting" = "$told" ] || echo "$waiting"
  told=$waiting
  sleep "$ROUND_SECONDS"
done
fail "the rollout is not complete, because a pod does not get ready: see kubectl get pods"

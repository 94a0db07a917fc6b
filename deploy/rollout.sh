#!/bin/sh
# Replaces the pods of deploy/kubernetes.yaml that are older than their StatefulSet. It evicts them,
# so the disruption budget lets a ready pod go only while all others are ready. A pod that is not
# ready goes at once.
#
#   sh deploy/rollout.sh [options of kubectl, such as --namespace NAME]
set -eu

ROUNDS=900
PAUSE_SECONDS=2
EVICTION='{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "%s"}}'
STATE='{.metadata.namespace} {.metadata.generation}/{.spec.replicas} {.status.updateRevision}'
STATE="$STATE {.status.observedGeneration} {.status.readyReplicas}"
READINESS='{range .items[*]}{.metadata.name} {.status.conditions[?(@.type=="Ready")].status}'
READINESS="$READINESS"'{"\n"}{end}'

# Without the budget, all pods would go at once.
kubectl "$@" get poddisruptionbudget raftcache >/dev/null

told=
for _ in $(seq "$ROUNDS"); do
  state=$(kubectl "$@" get statefulset raftcache --output "jsonpath=$STATE")
  read -r namespace wanted revision observed ready <<END
$state
END
  outdated=$(kubectl "$@" get pods --output 'jsonpath={.items[*].metadata.name}' \
    --selector "app.kubernetes.io/name=raftcache,controller-revision-hash!=$revision")
  if [ -z "$outdated" ] && [ "$observed/$ready" = "$wanted" ]; then
    echo "all pods are up to date and ready"
    exit 0
  fi
  for pod in $outdated; do
    # shellcheck disable=SC2059
    if said=$(printf "$EVICTION" "$pod" | kubectl "$@" create --filename - \
      --raw "/api/v1/namespaces/$namespace/pods/$pod/eviction" 2>&1); then
      echo "$pod is being replaced"
    else
      case $said in
        *TooManyRequests* | *NotFound*) ;;
        *) echo "$said" >&2 && exit 1 ;;
      esac
    fi
  done
  unready=$(kubectl "$@" get pods --selector app.kubernetes.io/name=raftcache \
    --output "jsonpath=$READINESS" | awk '$2 != "True" { printf "%s ", $1 }')
  waiting="waiting: ${ready:-0} of ${wanted#*/} pods are ready"
  waiting="$waiting${unready:+. Not ready: ${unready% }}${outdated:+. Outdated: $outdated}"
  [ "$waiting" = "$told" ] || echo "$waiting"
  told=$waiting
  sleep "$PAUSE_SECONDS"
done
echo "the rollout is not complete, because a pod does not get ready: see kubectl get pods" >&2
exit 1

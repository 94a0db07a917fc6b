#!/usr/bin/env bash
# control-plane.sh COMMAND...: runs a command beside etcd and the API server, controllers and
# scheduler of Kubernetes. All share new namespaces for the network, mounts and process ids, so they
# reach no other cluster, and no process outlives the command. It needs root.
set -euo pipefail

VERSION=1.34
INSTALLED=$(realpath -m "$(dirname "$0")/../../node_modules/.cache/kubernetes-$VERSION")
PROGRAMS=(etcd kube-apiserver kube-controller-manager kube-scheduler kubectl)
PACKAGES=(etcd "kubernetes-server=$VERSION" "kubernetes-client=$VERSION")
START_SECONDS=120

fail() { echo "$*" >&2 && exit 1; }

if (($$ != 1)) || [[ -z ${CONTROL_PLANE-} ]]; then
  ((EUID == 0)) || fail "The tests for Kubernetes create namespaces. Run them as root."
  hash "${PROGRAMS[@]}" 2>/dev/null || PATH=$INSTALLED/bin:$PATH
  if ! hash "${PROGRAMS[@]}" 2>/dev/null; then
    hash micromamba 2>/dev/null || fail "The tests for Kubernetes need: ${PROGRAMS[*]}." \
      "Put these programs on the PATH, or install micromamba, which gets them from conda-forge."
    micromamba create --yes --quiet --prefix "$INSTALLED" --channel conda-forge "${PACKAGES[@]}"
  fi
  CONTROL_PLANE=$(mktemp -d)
  export CONTROL_PLANE
  trap 'rm -rf --one-file-system "$CONTROL_PLANE"' EXIT
  unshare --net --mount --pid --fork --kill-child --mount-proc "$0" "$@"
  exit
fi

mkdir -p /run/netns
mount -t tmpfs tmpfs /run/netns
ip link set lo up
unset {http,https,all}_proxy {HTTP,HTTPS,ALL}_PROXY
export KUBECONFIG=$CONTROL_PLANE/kubeconfig KUBECACHEDIR=$CONTROL_PLANE/cache
export NODE_EXTRA_CA_CERTS=$CONTROL_PLANE/certificate TMPDIR=$CONTROL_PLANE

pushd "$CONTROL_PLANE" >/dev/null
openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=test -addext subjectAltName=IP:127.0.0.1 \
  -keyout key -out certificate 2>/dev/null
openssl rand -hex 16 >token
echo "$(<token),admin,1,system:masters" >users
{
  kubectl config set-cluster test --server https://127.0.0.1:6443 \
    --certificate-authority certificate --embed-certs
  kubectl config set-credentials admin --token "$(<token)"
  kubectl config set-context test --cluster test --user admin
  kubectl config use-context test
} >/dev/null

etcd --data-dir etcd &>etcd.log &
# PodNodeSelector gives each namespace its own hosts. Without the translation, `kubectl exec` reaches
# the kubelet as a WebSocket.
kube-apiserver --etcd-servers http://127.0.0.1:2379 --bind-address 127.0.0.1 \
  --advertise-address 10.0.1.1 --service-cluster-ip-range 10.0.0.0/24 \
  --tls-cert-file certificate --tls-private-key-file key \
  --token-auth-file users --authorization-mode RBAC --service-account-issuer test \
  --service-account-key-file key --service-account-signing-key-file key \
  --enable-admission-plugins PodNodeSelector \
  --feature-gates TranslateStreamCloseWebsocketRequests=false &>api.log &
until kubectl get --raw /readyz &>/dev/null; do
  ((SECONDS < START_SECONDS)) || fail "The API server does not start: $(tail etcd.log api.log)"
  sleep 1
done
common=(--kubeconfig kubeconfig --secure-port 0 --leader-elect=false)
kube-controller-manager "${common[@]}" --flex-volume-plugin-dir plugins \
  --node-monitor-period 2s --node-monitor-grace-period 20s \
  --controllers '*,-persistentvolume-attach-detach-controller' &>controllers.log &
kube-scheduler "${common[@]}" &>scheduler.log &
kubectl apply --filename - >/dev/null <<END
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: local
  annotations: { storageclass.kubernetes.io/is-default-class: "true" }
provisioner: local.test
volumeBindingMode: WaitForFirstConsumer
allowVolumeExpansion: true
END
popd >/dev/null

kubectl version
"$@"

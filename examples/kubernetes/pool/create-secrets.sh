#!/bin/sh
# Creates the owner's token, a CA and the driver's certificate, and gives the CA's certificate to the notebooks. Needs kubectl and
# OpenSSL 3. Run it again within a year to renew the certificate: the token and the CA stay the same.
#
# With cert-manager, create only the token. Let a Certificate for driver.pool.svc write the Secret driver-tls, and copy its ca.crt
# to the ConfigMap pool-ca.
set -eu
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT

exists() {
  found=$(kubectl get secret -n pool "$1" --ignore-not-found -o name) || exit 1
  [ -n "$found" ]
}
new_certificate() { openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes "$@"; }
create_or_update() { kubectl create "$@" --dry-run=client -o yaml | kubectl apply --server-side -f -; }

if ! exists driver-token; then
  openssl rand -hex 24 >"$dir/token"
  kubectl create secret generic -n pool driver-token --from-file="$dir/token"
fi

if ! exists driver-ca; then
  new_certificate -days 3650 -subj '/CN=Evenkeel pool CA' -addext keyUsage=critical,keyCertSign -keyout "$dir/ca.key" -out "$dir/ca.crt"
  kubectl create secret generic -n pool driver-ca --from-file="$dir/ca.crt" --from-file="$dir/ca.key"
fi
for file in ca.crt ca.key; do
  kubectl get secret -n pool driver-ca -o go-template="{{index .data \"$file\" | base64decode}}" >"$dir/$file"
done

# The name localhost is for `kubectl port-forward`.
new_certificate -days 365 -subj /CN=driver.pool.svc -CA "$dir/ca.crt" -CAkey "$dir/ca.key" -keyout "$dir/tls.key" -out "$dir/tls.crt" \
  -addext basicConstraints=critical,CA:FALSE -addext subjectAltName=DNS:driver.pool.svc,DNS:localhost
create_or_update secret generic -n pool driver-tls --from-file="$dir/tls.crt" --from-file="$dir/tls.key" --from-file="$dir/ca.crt"
create_or_update configmap -n notebooks pool-ca --from-file="$dir/ca.crt"

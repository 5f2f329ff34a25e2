#!/usr/bin/env bash
# build-pulumi.sh SCRIPTS: runs SCRIPTS/install.sh, which builds Pulumi and its Kubernetes provider
# from their Go modules.
#
# The provider imports 25 MB of generated Go for one function, which only its YAML and Helm
# components call. Binnacle uses neither, so the build replaces that function.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cp -r "${1:?usage: build-pulumi.sh SCRIPTS}/." "$work"
chmod -R u+w "$work"
cd "$work/provider"

module=github.com/pulumi/pulumi-kubernetes/sdk/v4
go mod download "$module"
from=$(go list -m -f '{{.Dir}}' "$module")
mkdir -p sdk/go/kubernetes/yaml/v2
(cd "$from" && tar -c go.mod go/kubernetes/{*.go,helm/v4,utilities}) | tar -x -C sdk
chmod -R u+w sdk
cat >sdk/go/kubernetes/yaml/v2/yaml.go <<'GO'
package v2

import (
	"errors"

	"github.com/pulumi/pulumi-kubernetes/sdk/v4/go/kubernetes"
	"github.com/pulumi/pulumi/sdk/v3/go/pulumi"
)

func RegisterResource(
	*pulumi.Context, string, string, string, kubernetes.UntypedArgs, ...pulumi.ResourceOption,
) (pulumi.CustomResource, error) {
	return nil, errors.New("this build of the provider has no YAML and Helm components")
}
GO
go mod edit -replace "$module=./sdk"
# Like the other tools, so that they share the compiled standard library.
CGO_ENABLED=0 ../install.sh

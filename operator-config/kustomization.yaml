# SPDX-License-Identifier: Apache-2.0
# Cluster-wide objects, shared by all releases: kubectl apply --server-side --force-conflicts -k operator-config
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../charts/gantry/crds  # kustomize does not follow the links in crd/
  - rbac/admin.yaml
  - rbac/editor.yaml
  - rbac/viewer.yaml

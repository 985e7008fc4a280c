// SPDX-License-Identifier: Apache-2.0

// Command provisioner makes a node-local PersistentVolume for every claim on
// the StorageClass whose provisioner is kube-local/path: a folder under -dir,
// made when the claim is bound and removed with its volume.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/klog/v2"
	"sigs.k8s.io/sig-storage-lib-external-provisioner/v13/controller"
)

const name = "kube-local/path"

type local struct{ dir, node string }

func (l local) Provision(_ context.Context, o controller.ProvisionOptions) (*v1.PersistentVolume, controller.ProvisioningState, error) {
	if sel := o.PVC.Spec.Selector; sel != nil {
		return nil, controller.ProvisioningFinished, fmt.Errorf("a claim with a selector is not supported")
	}
	for _, m := range o.PVC.Spec.AccessModes {
		if m == v1.ReadWriteMany || m == v1.ReadOnlyMany {
			return nil, controller.ProvisioningFinished, fmt.Errorf("access mode %s is not supported", m)
		}
	}
	if m := o.PVC.Spec.VolumeMode; m != nil && *m != v1.PersistentVolumeFilesystem {
		return nil, controller.ProvisioningFinished, fmt.Errorf("volume mode %s is not supported", *m)
	}
	node := l.node
	if o.SelectedNodeName != "" {
		node = o.SelectedNodeName
	}
	// Owned by root and not writable by others, as a fresh disk is: a pod that
	// runs as another user needs fsGroup here just as it does elsewhere.
	path := filepath.Join(l.dir, fmt.Sprintf("%s_%s_%s", o.PVName, o.PVC.Namespace, o.PVC.Name))
	if err := os.MkdirAll(path, 0o755); err != nil {
		return nil, controller.ProvisioningFinished, err
	}
	fs := v1.PersistentVolumeFilesystem
	return &v1.PersistentVolume{
		ObjectMeta: metav1.ObjectMeta{Name: o.PVName},
		Spec: v1.PersistentVolumeSpec{
			PersistentVolumeReclaimPolicy: *o.StorageClass.ReclaimPolicy,
			AccessModes:                   o.PVC.Spec.AccessModes,
			VolumeMode:                    &fs,
			MountOptions:                  o.StorageClass.MountOptions,
			Capacity:                      v1.ResourceList{v1.ResourceStorage: o.PVC.Spec.Resources.Requests[v1.ResourceStorage]},
			PersistentVolumeSource:        v1.PersistentVolumeSource{Local: &v1.LocalVolumeSource{Path: path}},
			NodeAffinity: &v1.VolumeNodeAffinity{Required: &v1.NodeSelector{NodeSelectorTerms: []v1.NodeSelectorTerm{{
				MatchExpressions: []v1.NodeSelectorRequirement{{Key: v1.LabelHostname, Operator: v1.NodeSelectorOpIn, Values: []string{node}}},
			}}}},
		},
	}, controller.ProvisioningFinished, nil
}

func (l local) Delete(_ context.Context, pv *v1.PersistentVolume) error {
	if pv.Spec.Local == nil || filepath.Dir(pv.Spec.Local.Path) != filepath.Clean(l.dir) {
		return fmt.Errorf("volume %s is not in %s", pv.Name, l.dir)
	}
	return os.RemoveAll(pv.Spec.Local.Path)
}

func main() {
	dir := flag.String("dir", "", "where the volumes' folders lie")
	klog.InitFlags(nil)
	flag.Parse()
	cfg, err := rest.InClusterConfig()
	if err != nil {
		klog.Fatal(err)
	}
	cs, err := kubernetes.NewForConfig(cfg)
	if err != nil {
		klog.Fatal(err)
	}
	ctx := context.Background()
	controller.NewProvisionController(ctx, cs, name, local{*dir, os.Getenv("NODE_NAME")},
		controller.LeaderElection(false)).Run(ctx)
}

{{/* Generated from values.yaml by tests/chart/run --write-schema. See _earlier_values.tpl. */}}
{{- define "gantry.values.added" -}}
{
 "managedBy": "",
 "managedUpgrade": {},
 "allowedNamespaces": [],
 "namesrv": {
  "config": {
   "waitForFirstBrokerMillis": 40000
  }
 },
 "broker": {
  "dropSets": [],
  "memberSecret": {
   "enabled": true,
   "existingSecret": ""
  },
  "requireSpread": []
 },
 "sidecar": {
  "manageMembers": true,
  "freeLostVolumes": false
 },
 "operator": {
  "enabled": true,
  "replicas": 1,
  "image": {
   "repository": "gantry/operator",
   "tag": "",
   "digest": ""
  },
  "config": {
   "logFormat": "json"
  },
  "readNodes": false,
  "scaler": {
   "tlsSecret": ""
  },
  "resources": {
   "requests": {
    "cpu": "10m",
    "memory": "32Mi"
   },
   "limits": {
    "memory": "128Mi"
   }
  },
  "antiAffinity": "soft",
  "affinity": {},
  "topologySpreadConstraints": [],
  "nodeSelector": {},
  "tolerations": [],
  "priorityClassName": "",
  "podAnnotations": {},
  "podLabels": {},
  "extraEnv": []
 },
 "console": {
  "enabled": true,
  "image": {
   "repository": "gantry/cli",
   "tag": "",
   "digest": ""
  },
  "hosts": [],
  "existingSecret": "",
  "tlsSecret": "",
  "resources": {
   "requests": {
    "cpu": "5m",
    "memory": "16Mi"
   },
   "limits": {
    "memory": "512Mi"
   }
  }
 },
 "autoscaling": {},
 "backup": {
  "schedule": "",
  "timeZone": "",
  "keep": 7,
  "localOnly": false,
  "s3": {
   "url": "",
   "secret": "",
   "caSecret": ""
  },
  "volume": {
   "claim": ""
  },
  "resources": {
   "requests": {
    "cpu": "100m",
    "memory": "128Mi"
   },
   "limits": {
    "memory": "1Gi"
   }
  }
 },
 "tier": {
  "s3": {
   "url": "",
   "secret": "",
   "caSecret": ""
  },
  "retention": "",
  "localTime": "",
  "localBytes": "",
  "takeOver": false
 },
 "site": {
  "name": "",
  "role": "primary",
  "peer": [],
  "secret": "",
  "serverName": ""
 },
 "restore": {
  "backup": "latest",
  "tier": false,
  "s3": {
   "url": "",
   "secret": "",
   "caSecret": ""
  },
  "volume": {
   "claim": ""
  }
 },
 "service": {
  "ipFamilyPolicy": "",
  "ipFamilies": []
 },
 "external": {
  "enabled": false,
  "type": "NodePort",
  "address": "$HOST:$PORT",
  "nodeAddress": "",
  "nodePorts": [],
  "checkNodePorts": true,
  "loadBalancerClass": "",
  "sourceRanges": [],
  "annotations": {},
  "namesrv": {
   "nodePort": 0,
   "annotations": {}
  }
 },
 "security": {
  "enabled": "auto",
  "enforce": "auto",
  "existingSecret": "",
  "tls": {
   "certificates": "generated",
   "required": false,
   "issuerRef": {},
   "serverName": "",
   "extraNames": [],
   "validityDays": 3650
  }
 },
 "networkPolicy": {
  "enabled": false,
  "clients": [
   {
    "namespaceSelector": {}
   }
  ],
  "prometheus": [],
  "keda": [],
  "console": [],
  "egress": []
 },
 "platformAssignsIds": false,
 "monitoring": {
  "serviceMonitor": {
   "exporter": {
    "enabled": false,
    "env": ""
   }
  },
  "prometheusRule": {
   "enabled": false,
   "labels": {},
   "alertLabels": {},
   "runbooks": "docs/operations/runbooks.md",
   "memberLagBytes": 67108864,
   "diskFullHours": 12,
   "consumerLagMessages": 10000,
   "ignoredGroups": "",
   "restartsPerHour": 2,
   "backupAgeHours": 26,
   "standbyLagSeconds": 60
  },
  "dashboard": {
   "suffix": ""
  }
 }
}
{{- end -}}

# Governs the StatefulSets, and lists the ops ports of all servers for Prometheus.
apiVersion: v1
kind: Service
metadata:
  {{- $name := printf "%s-headless" (include "argosy.resourcePrefix" .) }}
  {{- include "argosy.metadata" (dict "root" . "name" $name "labels" (dict "app.kubernetes.io/component" "metrics")) | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "argosy.releaseSelector" . | nindent 4 }}
  ports:
    - {name: ops, port: 10914, targetPort: ops}

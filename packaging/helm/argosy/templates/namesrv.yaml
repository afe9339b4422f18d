{{- $namesrv := set (include "argosy.namesrv" . | fromJson) "root" . }}
{{- include "argosy.servers" $namesrv }}
---
# The address that applications connect to.
apiVersion: v1
kind: Service
metadata:
  {{- include "argosy.metadata" (dict "root" . "name" (include "argosy.resourcePrefix" .)) | nindent 2 }}
spec:
  selector:
    {{- include "argosy.selector" $namesrv | nindent 4 }}
  ports:
    - {name: client, port: {{ $namesrv.ports.client }}, targetPort: client, appProtocol: tcp}

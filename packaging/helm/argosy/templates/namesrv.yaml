{{- $namesrv := set (include "io.argosy.namesrv" . | fromJson) "root" . }}
{{- include "io.argosy.servers" $namesrv }}
---
# The address that applications connect to.
apiVersion: v1
kind: Service
metadata:
  {{- include "io.argosy.metadata" (dict "root" . "name" (include "io.argosy.name" .)) | nindent 2 }}
spec:
  selector:
    {{- include "io.argosy.selector" $namesrv | nindent 4 }}
  ports:
    - {name: client, port: {{ $namesrv.ports.client }}, targetPort: client, appProtocol: tcp}

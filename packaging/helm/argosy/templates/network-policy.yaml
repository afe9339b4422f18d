{{- $policy := .Values.networkPolicy }}
{{- if $policy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "argosy.metadata" (dict "root" . "name" (include "argosy.resourcePrefix" .)) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "argosy.releaseSelector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              {{- include "argosy.releaseSelector" . | nindent 14 }}
    {{- range $rule := list
          (dict "from" $policy.clientsFrom "ports" (list 8081 10911))
          (dict "from" $policy.metricsFrom "ports" (list 8083 10914))
          (dict "from" $policy.consoleFrom "ports" (list 8084)) }}
    - ports:
        {{- range $rule.ports }}
        - {protocol: TCP, port: {{ . }}}
        {{- end }}
      {{- with $rule.from }}
      from:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    {{- end }}
{{- end }}

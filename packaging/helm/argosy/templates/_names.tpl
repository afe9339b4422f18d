{{/* The prefix of all resource names, and the name of the Service that applications connect to. */}}
{{- define "argosy.name" -}}
{{- contains "argosy" .Release.Name | ternary .Release.Name (printf "%s-argosy" .Release.Name) -}}
{{- end }}

{{/* The labels that select all pods of the release. */}}
{{- define "argosy.releaseSelector" -}}
app.kubernetes.io/name: argosy
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "argosy.labels" -}}
{{ include "argosy.releaseSelector" . }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end }}

{{/* The labels that select the pods of one workload. Takes a workload; see _workloads.tpl. */}}
{{- define "argosy.selector" -}}
{{ include "argosy.releaseSelector" .root }}
app.kubernetes.io/component: {{ .component }}
{{- with .group }}
argosy/group: {{ . | quote }}
{{- end }}
{{- end }}

{{/* The name, namespace and labels of a resource. Takes root, name and optionally labels. */}}
{{- define "argosy.metadata" -}}
name: {{ .name }}
namespace: {{ .root.Release.Namespace | quote }}
labels:
  {{- merge dict (.labels | default dict) (include "argosy.labels" .root | fromYaml) | toYaml | nindent 2 }}
{{- end }}

{{/* The comma-separated addresses of all name servers. Takes root and port. */}}
{{- define "argosy.namesrvAddresses" -}}
{{- range $ordinal := until (int .root.Values.namesrv.replicas) }}
{{- if $ordinal }},{{ end }}
{{- printf "%s-namesrv-%d.%s.svc:%d" (include "argosy.name" $.root) $ordinal $.root.Release.Namespace $.port }}
{{- end }}
{{- end }}

{{/* The name of the Secret with the client port certificate, or nothing if there is no certificate. */}}
{{- define "argosy.tlsSecret" -}}
{{- $tls := .Values.tls }}
{{- if and $tls.issuerRef $tls.secretName }}
{{- fail "tls.issuerRef and tls.secretName are both set: set only one of them" }}
{{- else if $tls.issuerRef }}
{{- include "argosy.name" . }}-tls
{{- else if $tls.secretName }}
{{- $tls.secretName }}
{{- else if $tls.required }}
{{- fail "tls.required needs a certificate: set tls.issuerRef or tls.secretName" }}
{{- end }}
{{- end }}

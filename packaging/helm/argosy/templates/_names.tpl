{{/* All charts of a release share template names. The prefix io.argosy avoids those of a parent chart named argosy. */}}

{{/* The name that distinguishes copies of this chart in one release. An alias does not change it; see ADR 49. */}}
{{- define "io.argosy.appName" -}}
{{- .Values.nameOverride | default "argosy" -}}
{{- end }}

{{/* The prefix of all resource names, and the name of the Service that applications connect to. */}}
{{- define "io.argosy.name" -}}
{{- $app := include "io.argosy.appName" . -}}
{{- .Values.fullnameOverride | default (contains $app .Release.Name | ternary .Release.Name (printf "%s-%s" .Release.Name $app)) -}}
{{- end }}

{{/* The labels that select all pods of this copy of the chart. */}}
{{- define "io.argosy.releaseSelector" -}}
app.kubernetes.io/name: {{ include "io.argosy.appName" . | quote }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "io.argosy.labels" -}}
{{ include "io.argosy.releaseSelector" . }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end }}

{{/* The labels that select the pods of one workload. Takes a workload; see _workloads.tpl. */}}
{{- define "io.argosy.selector" -}}
{{ include "io.argosy.releaseSelector" .root }}
app.kubernetes.io/component: {{ .component }}
{{- with .group }}
argosy/group: {{ . | quote }}
{{- end }}
{{- end }}

{{/* The name, namespace and labels of a resource. Takes root, name and optionally labels. */}}
{{- define "io.argosy.metadata" -}}
name: {{ .name }}
namespace: {{ .root.Release.Namespace | quote }}
labels:
  {{- merge dict (.labels | default dict) (include "io.argosy.labels" .root | fromYaml) | toYaml | nindent 2 }}
{{- end }}

{{/* The comma-separated addresses of all name servers. Takes root and port. */}}
{{- define "io.argosy.namesrvAddresses" -}}
{{- range $ordinal := until (int .root.Values.namesrv.replicas) }}
{{- if $ordinal }},{{ end }}
{{- printf "%s-namesrv-%d.%s.svc:%d" (include "io.argosy.name" $.root) $ordinal $.root.Release.Namespace $.port }}
{{- end }}
{{- end }}

{{/* The reference to the container image. */}}
{{- define "io.argosy.image" -}}
{{- $repository := .Values.image.repository }}
{{- $tag := .Values.image.tag | default .Chart.AppVersion }}
{{- if regexMatch ":[^/]*$" $repository }}
{{- fail (printf "image.repository %s has a tag or a digest: move it to image.tag" $repository) }}
{{- end }}
{{- if and (.Values.global).imageRegistry (not (regexMatch "^(localhost|[^/]*[.:][^/]*)/" $repository)) }}
{{- trimSuffix "/" .Values.global.imageRegistry }}/
{{- end }}
{{- $repository }}{{ hasPrefix "sha256:" $tag | ternary "@" ":" }}{{ $tag }}
{{- end }}

{{/* The name of the Secret with the client port certificate, or nothing if there is no certificate. */}}
{{- define "io.argosy.tlsSecret" -}}
{{- $tls := .Values.tls }}
{{- if and $tls.issuerRef $tls.secretName }}
{{- fail "tls.issuerRef and tls.secretName are both set: set only one of them" }}
{{- else if $tls.issuerRef }}
{{- include "io.argosy.name" . }}-tls
{{- else if $tls.secretName }}
{{- $tls.secretName }}
{{- else if $tls.required }}
{{- fail "tls.required needs a certificate: set tls.issuerRef or tls.secretName" }}
{{- end }}
{{- end }}

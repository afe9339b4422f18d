{{- /* Rejects mistakes in a parent chart. Renders nothing. */}}
{{- if eq (toString .Values.enabled) "false" }}
{{- fail (printf "enabled: false has no effect by itself: add 'condition: %s.enabled' to the dependency in the parent chart" .Chart.Name) }}
{{- end }}

{{- /* Helm passes the same Release dictionary to all charts, so each copy of this chart can record itself there. */}}
{{- $copy := dict "alias" .Chart.Name "version" .Chart.Version "app" (include "argosy.copyName" .) "name" (include "argosy.resourcePrefix" .) "secret" .Values.clusterSecret }}
{{- $others := .Release.argosyCopies | default list }}
{{- range $others }}
  {{- if ne .version $copy.version }}
    {{- fail (printf "%s and %s need the same chart version, because Helm shares their templates" .alias $copy.alias) }}
  {{- else if eq .app $copy.app }}
    {{- fail (printf "%s and %s would select each other's pods: give the new copy its own nameOverride" .alias $copy.alias) }}
  {{- else if eq .name $copy.name }}
    {{- fail (printf "%s and %s would both name their resources %s: give the new copy its own fullnameOverride" .alias $copy.alias .name) }}
  {{- else if deepEqual .secret $copy.secret }}
    {{- fail (printf "%s and %s would accept each other's servers and operators: give the new copy its own clusterSecret" .alias $copy.alias) }}
  {{- end }}
{{- end }}
{{- $_ := set .Release "argosyCopies" (append $others $copy) }}

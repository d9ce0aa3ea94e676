{{- if and (include "actorbroker.enabled" .) .Values.tuning -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "actorbroker.name" . }}-tuning
  labels:
    {{- include "actorbroker.labels" (list . "broker") | nindent 4 }}
data:
  {{- /* A block scalar would fail on text whose first line is indented. */}}
  tuning.conf: {{ toJson .Values.tuning }}
{{- end }}

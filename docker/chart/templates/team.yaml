{{- $serves := or .Values.nodes .Values.observers }}
{{- if or (and .Values.nodes .Values.observers) (not (or $serves (.Values.snapshot).environment)) }}
{{- fail "A release has either nodes or observers, or only a snapshot. Give one of them in the values." }}
{{- end }}
{{- if $serves }}
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name | quote }}
  labels: {{- include "labels" . | nindent 4 }}
spec:
  selector: {{- include "selector" . | nindent 4 }}
  # People who log in have a session with one node.
  sessionAffinity: ClientIP
  ports:
    - { name: rpc, port: 8480, targetPort: rpc }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name | quote }}
  labels: {{- include "labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "selector" . | nindent 6 }}
---
# Says nothing about outgoing connections, since features of the node call webhooks, databases and clouds.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .Release.Name | quote }}
  labels: {{- include "labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    {{- if .Values.nodes }}
    # Peers prove their keys, and may be anywhere.
    - ports: [{ port: peers }]
    {{- end }}
    - ports: [{ port: rpc }]
      from: {{- toYaml .Values.clients | nindent 8 }}
{{- with .Values.serviceAccount }}
{{- if .create }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ .name | default $.Release.Name | quote }}
  labels: {{- include "labels" $ | nindent 4 }}
  annotations: {{- toYaml .annotations | nindent 4 }}
automountServiceAccountToken: false
{{- else if .annotations }}
{{- fail "serviceAccount.annotations needs serviceAccount.create. Annotate an existing account yourself." }}
{{- end }}
{{- end }}
{{- end }}

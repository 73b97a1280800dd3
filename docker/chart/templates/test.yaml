{{- if or .Values.nodes .Values.observers }}
{{- $tls := hasKey ((.Values.observers | default dict).env | default dict) "QAT_TLS_CERT" }}
{{- range $name, $node := .Values.nodes }}
{{- $tls = hasKey (fromYaml (include "settings" (list $ $name))).rpc "tls" }}
{{- end }}
{{- $url := printf "%s://%s:8480" (ternary "https" "http" $tls) .Release.Name }}
# "helm test": records an event, waits until it is final, and verifies its proof with the team's policy. Of observers, it
# verifies the newest certificate.
apiVersion: v1
kind: Pod
metadata:
  name: {{ .Release.Name }}-test
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  {{- include "podSecurity" . | nindent 2 }}
  restartPolicy: Never
  containers:
    - name: test
      {{- include "containerSecurity" . | nindent 6 }}
      {{- if .Values.observers }}
      args: [light, {{ $url }}, --once, --policy, /run/ledger/test/policy]
      {{- else }}
      args: [selftest, --rpc, {{ $url }}, --policy, /run/ledger/test/policy]
      {{- end }}
      env:
        - name: QAT_TOKEN
          valueFrom:
            secretKeyRef: { name: {{ .Release.Name }}-test, key: token }
        {{- if $tls }}
        - { name: NODE_EXTRA_CA_CERTS, value: /run/ledger/test/ca.crt }
        {{- end }}
      volumeMounts:
        - { name: test, mountPath: /run/ledger/test, readOnly: true }
        - { name: tmp, mountPath: /tmp }
  volumes:
    - name: test
      secret: { secretName: {{ .Release.Name }}-test }
    - name: tmp
      emptyDir: { medium: Memory, sizeLimit: 16Mi }
{{- end }}

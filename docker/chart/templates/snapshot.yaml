{{- with .Values.snapshot }}
{{- if .environment }}
{{- $name := printf "%s-snapshot" ($.Release.Name | trunc 43 | trimSuffix "-") }}
{{- $role := printf "%s:%s" $.Release.Namespace $name }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name | quote }}
  labels: {{- include "labels" $ | nindent 4 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $role | quote }}
  labels: {{- include "labels" $ | nindent 4 }}
rules:
  - { apiGroups: [""], resources: [pods], verbs: [list] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $role | quote }}
  labels: {{- include "labels" $ | nindent 4 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $role | quote }} }
subjects:
  - { kind: ServiceAccount, name: {{ $name | quote }}, namespace: {{ $.Release.Namespace | quote }} }
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $name | quote }}
  labels: {{- include "labels" $ | nindent 4 }}
spec:
  schedule: {{ .schedule | quote }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      # The job also fails if an image runs without a pass, which a retry would only record again.
      backoffLimit: 0
      activeDeadlineSeconds: 900
      template:
        metadata:
          # Not those of the nodes, whose Service and disruption budget would select this pod.
          labels:
            app.kubernetes.io/name: {{ printf "%s-snapshot" $.Chart.Name | quote }}
            app.kubernetes.io/instance: {{ $.Release.Name | quote }}
        spec:
          {{- include "podSecurity" $ | nindent 10 }}
          serviceAccountName: {{ $name | quote }}
          restartPolicy: Never
          # Only the first container has a token for the cluster, and only the second has one for the ledger.
          initContainers:
            - name: list
              {{- include "containerSecurity" $ | nindent 14 }}
              command: [node, --input-type=module, --eval, {{ $.Files.Get "files/list-pods.js" | quote }}]
              args: [/run/cluster/token, /tmp/pods.json]
              env:
                - { name: NODE_EXTRA_CA_CERTS, value: /run/cluster/ca.crt }
              resources: {{- toYaml $.Values.resources | nindent 16 }}
              volumeMounts:
                - { name: cluster, mountPath: /run/cluster, readOnly: true }
                - { name: tmp, mountPath: /tmp }
          containers:
            - name: snapshot
              {{- include "containerSecurity" $ | nindent 14 }}
              args:
                - gate
                - snapshot
                - {{ printf "--environment=%s" .environment | quote }}
                - {{ printf "--source=%s" (required "snapshot.source must name the cluster." .source) | quote }}
                - {{ printf "--rpc=%s" (required "snapshot.rpc must be the URL of a node." .rpc) | quote }}
                - --rules=/etc/gate/admission.yaml
                - --ledger-policy=/etc/gate/ledger.policy
                {{- with .trustedRoot }}
                - {{ printf "--trusted-root=/etc/gate/%s" . | quote }}
                {{- end }}
                {{- range .ignore }}
                - {{ printf "--ignore=%s" . | quote }}
                {{- end }}
                - /tmp/pods.json
              env:
                - name: QAT_TOKEN
                  valueFrom:
                    secretKeyRef: { name: {{ .secret | quote }}, key: token }
                {{- include "variables" .env | indent 16 }}
              resources: {{- toYaml $.Values.resources | nindent 16 }}
              volumeMounts:
                - { name: gate, mountPath: /etc/gate, readOnly: true }
                - { name: tmp, mountPath: /tmp }
          volumes:
            - name: cluster
              projected:
                sources:
                  - serviceAccountToken: { path: token, expirationSeconds: 900 }
                  - configMap: { name: kube-root-ca.crt }
            - name: gate
              configMap: { name: {{ .configMap | quote }} }
            - name: tmp
              emptyDir: { sizeLimit: 256Mi }
{{- else if or .source .rpc }}
{{- fail "snapshot.environment must name the environment, such as production." }}
{{- end }}
{{- end }}

# docs/operations/kubernetes.md explains the steps. values.schema.json checks these values.

# The team's nodes by their names in the ledger. A team usually has one.
#
#     alpha:
#       # The qat.yaml of the node: --set-file nodes.alpha.config=ledger/alpha/qat.yaml
#       config: …
#       # Secrets with the other files of the node's folder. Several are put together.
#       secrets: [alpha]
#       # Until this time, a node with an empty volume is new. After it, the node has lost its disk and needs new keys.
#       # Choose a time within the next hours, and never change it.
#       newUntil: "2026-12-24T18:00:00Z"
#       # Variables of the process, such as QAT_VERIFIER. NODE_OPTIONS replaces the image's --max-semi-space-size=16.
#       # A secret is given by reference: AWS_SECRET_ACCESS_KEY: { valueFrom: { secretKeyRef: { name: s3, key: secret } } }
#       env: {}
nodes: {}

# In a release of their own, without nodes: observers, which follow a ledger and serve readers.
#
#     replicas: 2
#     # The nodes that they follow, or other observers.
#     follow: [http://ledger-alpha.audit.svc:8480, https://bravo.example:8480]
#     # From an admin of the ledger.
#     genesisId: 3f0c…
#     # Secrets whose files are put together. The first also has the tokens of the nodes to follow, with commas, as "follow".
#     secrets: [readers]
#     # Options of "qat start" by their variables, such as QAT_LOG_LEVEL, and variables of Node.js.
#     env: {}
observers: {}

# A job that records which images run in this cluster, with or without nodes. See docs/integrations/kubernetes.md.
snapshot:
  # Such as "production". Without it, there is no job.
  environment: ""
  # The cluster as a URI, as the admission webhook names it.
  source: ""
  # The URL of a node.
  rpc: ""
  schedule: "0 * * * *"
  # Images that are recorded but not judged, as patterns of NAMESPACE/IMAGE, such as "kube-system/registry.k8s.io/*".
  ignore: []
  # Has the gate rules as "admission.yaml", and the trust policy as "ledger.policy". Its files appear in /etc/gate.
  configMap: gate
  # The file in it with Sigstore's trusted root, if the rules name the identity of a signer.
  trustedRoot: ""
  # Has a token of the role "gate" as "token".
  secret: gate
  # Variables of the process, such as NODE_EXTRA_CA_CERTS.
  env: {}

image:
  repository: quantum-audit-trail
  # The version of the chart, unless you give a tag or, with the "@", a digest such as "@sha256:…".
  tag: ""

# The pods' service account, for workload identity in a cloud. Without one, they use the default account of the namespace.
serviceAccount:
  create: false
  # An existing account. With "create", the name of the release unless you give one.
  name: ""
  # Of the created account, such as eks.amazonaws.com/role-arn.
  annotations: {}

# Further labels of the pods, such as azure.workload.identity/use: "true".
podLabels: {}

storage:
  size: 20Gi
  # The default class of the cluster, unless you name one. Choose one whose disks survive the loss of a machine.
  class: ""

# Further host names by which clients reach JSON-RPC, such as that of an Ingress.
hosts: []

# All that may connect to JSON-RPC, as "from" in a NetworkPolicy. These are the pods of the namespace.
clients:
  - podSelector: {}

# For peers outside this Kubernetes cluster: a Service of this type for each node, such as LoadBalancer.
peerService:
  type: ""
  annotations: {}

resources:
  requests: { cpu: 250m, memory: 512Mi }
  limits: { memory: 1Gi }

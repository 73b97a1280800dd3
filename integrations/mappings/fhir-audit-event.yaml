# FHIR AuditEvent, R4 and R5, alone or in a Bundle: see docs/integrations/json-records.md.
# Events about a patient get a type that begins with "data.", so that one rule covers them and no others.
records: entry.resource
id: id
time: recorded
data:
  patient:
    - { path: patient.reference, pattern: "Patient/([^/]+)" }
    - path: patient.identifier.value
    - { path: entity.what.reference, pattern: "Patient/([^/]+)" }
    - path: entity[role.code=1].what.identifier.value
    - path: entity[role.coding.code=1].what.identifier.value
    - path: patient.reference
    - path: entity[role.code=1].what.reference
    - { path: agent.who.reference, pattern: "Patient/([^/]+)" }
  resources: { needs: patient, path: entity.what.reference }
  code: [subtype.code, code.coding.code, type.code]
actor:
  - { path: "agent[requestor=true].who.reference", values: { "*Patient/*": patient } }
  - agent[requestor=true].who.reference
  - agent[requestor=true].who.identifier.value
  - agent[requestor=true].altId
  - agent[requestor=true].who.display
  - agent[requestor=true].name
  - agent.who.identifier.value
# Only the type of the resource: its id would lead to the patient.
object: { path: entity.what.reference, pattern: "([A-Z][A-Za-z]+)/[^/]+(?:/_history/[^/]+)?$" }
purpose:
  - purposeOfEvent.coding.code
  - authorization.coding.code
  - agent.purposeOfUse.coding.code
  - agent.authorization.coding.code
outcome:
  - { path: outcome, values: { "0": success, "*": failure } }
  - {
      path: outcome.code.code,
      values: { "0": success, success: success, information: success, warning: success, "*": failure },
    }
type:
  - { needs: patient, path: subtype.code, values: { Disclosure: data.disclosed, search*: data.read } }
  - { needs: patient, path: code.coding.code, values: { Disclosure: data.disclosed, search*: data.read } }
  # DICOM's codes for an export and a query.
  - { needs: patient, path: type.code, values: { "110106": data.exported, "110112": data.read } }
  - { needs: patient, path: category.coding.code, values: { "110106": data.exported, "110112": data.read } }
  - {
      needs: patient,
      path: action,
      values: { C: data.created, R: data.read, U: data.updated, D: data.deleted },
    }
  - { needs: patient, path: resourceType, values: { AuditEvent: data.processed } }
  - { path: resourceType, values: { AuditEvent: org.hl7.fhir.audit-event } }

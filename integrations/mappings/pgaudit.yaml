# PostgreSQL's JSON log with pgAudit: see docs/integrations/json-records.md.
# The message of pgAudit is a CSV row: kind, statement, substatement, class, command, object type, object, SQL, parameters.
# The SQL, its parameters and the server's other messages may hold personal data, and are not mapped.
id: "{session_id}-{line_num}"
time: timestamp
subject: [dbname, backend_type]
actor: [user, backend_type]
data:
  class: { path: message, pattern: "^AUDIT: .*", column: 4 }
  command: { needs: class, path: message, column: 5 }
  application: application_name
  severity: error_severity
  sqlstate: state_code
object:
  - { needs: class, path: message, column: 7 }
  - { path: message, pattern: "^permission denied for (?:table|view) (.+)" }
type:
  - needs: class
    path: message
    pattern: "^AUDIT: (?:[^,]*,){3}([^,]*,[^,]*)"
    values:
      READ,*: data.read
      WRITE,INSERT: data.created
      WRITE,COPY: data.created
      WRITE,UPDATE: data.updated
      WRITE,MERGE: data.updated
      WRITE,DELETE: data.deleted
      WRITE,TRUNCATE*: data.deleted
      "*": org.postgresql.statement
  - { path: state_code, values: { "42501": org.postgresql.access.denied, 28*: org.postgresql.login.failed } }
  - text: org.postgresql.log
# pgAudit logs a statement before it runs, so only errors have an outcome.
outcome:
  - { path: state_code, values: { "42501": denied, 28*: denied, "*": null } }
  - { path: error_severity, values: { ERROR: failure, FATAL: failure, PANIC: failure, "*": null } }

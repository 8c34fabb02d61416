# It exists while the installed policy is refused.
biomatchd_refusal_mark: /run/biomatchd-policy-refused

# What `biomatch reload` has answered for each file; empty if it could not call the service.
biomatchd_parts: >-
  {{ (biomatchd_reloaded.stdout | from_json).parts if biomatchd_reloaded.stdout | default('') is search('"parts":') else [] }}

# The journal's line about the policy, or else the command's answer in the same form, or nothing.
biomatchd_policy_result: >-
  {%- if biomatchd_journal.stdout | default('') -%}
  {{ biomatchd_journal.stdout }}
  {%- else -%}
  {%- for part in biomatchd_parts if part.part == 'policy' -%}
  {{ 'policy_taken' if part.taken else 'policy_file_ignored' if part.message is match('two persons') else 'policy_refused ' ~ part.message }}
  {%- endfor -%}
  {%- endif -%}
biomatchd_policy_waits: "{{ biomatchd_policy_result | default('', true) is match('policy_file_ignored') }}"
biomatchd_policy_is_refused: "{{ biomatchd_policy_result | default('', true) is match('policy_refused') }}"

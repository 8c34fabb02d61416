# It comes first, because a policy may need the new configuration. A start refuses what a reload refuses.
- name: Restart biomatchd
  ansible.builtin.systemd:
    name: biomatchd
    state: restarted
  # Your own CA may not have signed it yet.
  when: biomatchd_certificate.stat.exists

- name: Note when the reload begins
  ansible.builtin.command:
    argv: [date, "+%s.%6N"]
  register: biomatchd_reload_began
  changed_when: false
  listen: Reload biomatchd

# The status says nothing about the policy, because it is also 4 if another file is refused, or if the caller is no
# administrator.
- name: Reload biomatchd and read the result
  ansible.builtin.command:
    argv: "{{ ['biomatch', 'reload', '--json'] + biomatchd_reload_options }}"
  register: biomatchd_reloaded
  changed_when: false
  failed_when: false
  when: biomatchd_certificate.stat.exists
  listen: Reload biomatchd

# The command may have no certificate, and its profile may name another machine. The signal always reaches this daemon.
# But a signal protects only this machine's administrator, so it could load a file that locks the command's caller out.
- name: Reload biomatchd
  ansible.builtin.systemd:
    name: biomatchd
    state: reloaded
  when: biomatchd_certificate.stat.exists and not biomatchd_parts | rejectattr('taken') | list

# A high log.level leaves a loaded policy out of the journal, but never a refused one.
- name: Read what this machine's daemon has made of the policy
  ansible.builtin.shell: |
    for _ in 1 2 3 4 5 6 7 8 9 10; do
      journalctl --quiet --unit=biomatchd --output=cat --since=@{{ biomatchd_reload_began.stdout }} \
        EVENT=policy_taken EVENT=policy_refused EVENT=policy_file_ignored | tail -n 1 | grep . && break
      sleep 1
    done
  register: biomatchd_journal
  changed_when: false
  when: biomatchd_certificate.stat.exists and not ansible_check_mode
  listen: Reload biomatchd

- name: Report the other files that were refused
  ansible.builtin.debug:
    msg: "The reload refused the {{ item.part }}: {{ item.message }}"
  loop: "{{ biomatchd_parts | rejectattr('taken') | rejectattr('part', 'eq', 'policy') | list }}"
  loop_control:
    label: "{{ item.part }}"
  listen: Reload biomatchd

- name: Report a policy that waits for a second person
  ansible.builtin.debug:
    msg: >-
      The policy is not in force yet, because two persons decide about it (policy.activation).
      One runs 'biomatch policy propose /etc/biomatchd/policy.yaml', and the other 'biomatch policy approve'.
  when: biomatchd_policy_waits | bool
  listen: Reload biomatchd

- name: Report a reload without a result
  ansible.builtin.debug:
    msg: Neither 'biomatch reload' nor the journal says whether the policy was loaded. Run 'biomatch doctor'.
  when: biomatchd_journal.stdout is defined and not biomatchd_policy_result
  listen: Reload biomatchd

- name: Remember for the next run whether the policy was refused
  ansible.builtin.file:
    path: "{{ biomatchd_refusal_mark }}"
    state: "{{ 'touch' if biomatchd_policy_is_refused | bool else 'absent' }}"
    mode: "0644"
  listen: Reload biomatchd

- name: Fail if the policy was refused
  ansible.builtin.fail:
    msg: "The former policy stays in force: {{ biomatchd_policy_result }}"
  when: biomatchd_policy_is_refused | bool
  listen: Reload biomatchd

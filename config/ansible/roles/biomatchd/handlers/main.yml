# The command reports a refused file, and a signal cannot. It needs the administrator of `biomatch init`, whom a
# policy that replaces the first one need not know.
- name: Reload biomatchd and read the result
  ansible.builtin.command:
    argv: "{{ ['biomatch', 'reload'] + biomatchd_reload_options }}"
  register: biomatchd_reloaded
  changed_when: biomatchd_reloaded.rc == 0
  failed_when: biomatchd_reloaded.stdout is search('(?m)^\\w+ +refused')
  when: biomatchd_certificate.stat.exists and biomatchd_initialised is not changed
  listen: Reload biomatchd

- name: Reload biomatchd by a signal, because the command cannot call it; see the journal for the result
  ansible.builtin.systemd:
    name: biomatchd
    state: reloaded
  when: biomatchd_certificate.stat.exists and biomatchd_reloaded.rc | default(1) != 0
  listen: Reload biomatchd

- name: Restart biomatchd
  ansible.builtin.systemd:
    name: biomatchd
    state: restarted
  # Your own CA may not have signed it yet.
  when: biomatchd_certificate.stat.exists

# The steps of docs/install.md#upgrade. The package then puts the checked files in place, so the later tasks find nothing to change.
- name: Compare the package with the installed one
  ansible.builtin.shell: |
    new=$(dpkg-deb --field {{ biomatchd_package | quote }} Version) || exit 2
    installed=$(dpkg-query --show --showformat='${Version}' biomatchd) || exit 1
    dpkg --compare-versions "$installed" lt-nl "$new"
  register: biomatchd_compared
  changed_when: false
  failed_when: biomatchd_compared.rc > 1

- name: Check the upgrade with the new program
  when: biomatchd_compared.rc == 0
  block:
    - name: Unpack the new package
      ansible.builtin.command:
        argv: [dpkg-deb, --extract, "{{ biomatchd_package }}", /var/lib/biomatchd-upgrade]

    - name: Write the new files beside the running ones
      ansible.builtin.copy:
        src: "{{ biomatchd_file.value }}"
        dest: "/etc/biomatchd/{{ biomatchd_file.key }}.yaml.new"
        owner: root
        group: biomatch
        mode: "0640"
      loop: "{{ {'policy': biomatchd_policy, 'biomatchd': biomatchd_configuration} | dict2items | selectattr('value') | list }}"
      loop_control:
        loop_var: biomatchd_file

    - name: Check the new files
      ansible.builtin.command:
        argv: [/var/lib/biomatchd-upgrade/usr/sbin/biomatchd, --check-upgrade]
      register: biomatchd_checked

    - name: Show what the upgrade changes
      ansible.builtin.debug:
        var: biomatchd_checked.stdout_lines

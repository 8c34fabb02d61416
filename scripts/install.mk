# Installs the programs, and makes packages of them. The Makefile describes each command.

UNITS := $(wildcard systemd/*.service systemd/*.timer systemd/*.path)
# A program has to link the sanitizers that the library was built with.
SANITIZED_LIBS := $(foreach f,$(filter -fsanitize=%,$(OPT_$(MODE))),; s|^Libs:.*|& $f|)
install-dev: $B/lib/libbiomatch.a
	install -D -m 644 -t $(DESTDIR)$(LIBDIR) $<
	install -D -m 644 -t $(DESTDIR)$(LIBDIR)/pkgconfig config/biomatch.pc
	sed -i 's|^prefix=.*|prefix=$(PREFIX)|; s|^libdir=.*|libdir=$(LIBDIR)|; s|@VERSION@|$(VERSION)|$(SANITIZED_LIBS)' \
		$(DESTDIR)$(LIBDIR)/pkgconfig/biomatch.pc
	install -D -m 644 -t $(DESTDIR)$(PREFIX)/include/biomatch-1/biomatch $(CLIENT_HEADERS) $(ABI).h
	for f in $(GEN_C:$(GEN)/%.c=%.h); do \
		install -D -m 644 $(GEN)/$$f $(DESTDIR)$(PREFIX)/include/biomatch-1/$$f; done
	for f in $(PROTOS); do install -D -m 644 proto/$$f $(DESTDIR)$(PREFIX)/share/biomatch/proto/$$f; done

# What `biomatch packs` reads. Of build/packs, only the pack that scripts/setup has fetched is installed.
KNOWN_PACKS := $(wildcard $(addprefix config/packs/,known.yaml */recipe.yaml liveness/*.yaml sface/README.md sface/manifest.yaml faceplugin/manifest.yaml))
# Empty where an earlier version is installed.
NEW = $(if $(wildcard $(PREFIX)/lib/systemd/system/biomatchd.service),,new)
# Whatever PREFIX is, the configuration goes to /etc, and systemd gets users and units.
ifneq ($(if $(DESTDIR),,$(filter install,$(MAKECMDGOALS))),)
ifneq ($(shell id -u),0)
$(error install writes to /etc and sets up services, so run "sudo make install". Without root, "make install DESTDIR=FOLDER" \
	puts the programs into FOLDER$(PREFIX), from where they run)
endif
endif
# A service that is set up is upgraded only if the new program accepts its files, or those that are prepared beside them.
.PHONY: check-upgrade
check-upgrade: all
	$(if $(DESTDIR)$(NEW),,$(if $(wildcard /etc/biomatchd/store.key* /var/lib/biomatchd/data.mdb),$B/biomatchd --check-upgrade))
install-dev: | $(if $(filter install,$(MAKECMDGOALS)),check-upgrade)
install: all install-dev
	install -D -m 755 $B/biomatchd $(DESTDIR)$(PREFIX)/sbin/biomatchd
	install -D -m 755 -t $(DESTDIR)$(PREFIX)/sbin $B/biomatch-osia $B/biomatch-mosip
	install -D -m 755 $B/biomatch $(DESTDIR)$(PREFIX)/bin/biomatch
	install -D -m 755 $B/biomatch-annotate $(DESTDIR)$(PREFIX)/lib/biomatch/biomatch-annotate
	install -D -m 755 $B/biomatch-video $(DESTDIR)$(PREFIX)/lib/biomatch/biomatch-video
	install -D -m 755 $B/biomatch-calibrate $(DESTDIR)$(PREFIX)/libexec/biomatch-calibrate
	install -D -m 755 -t $(DESTDIR)$(PREFIX)/share/biomatch scripts/faults scripts/overprints
	for f in $(KNOWN_PACKS:config/packs/%=%); do \
		install -D -m 644 config/packs/$$f $(DESTDIR)$(PREFIX)/share/biomatch/recipes/$$f; done
	install -D -m 755 -t $(DESTDIR)$(PREFIX)/libexec $B/biomatch-face $B/biomatch-face-opencv $B/biomatch-packs \
		$B/biomatch-preview $B/biomatch-try
	install -D -m 755 scripts/fetch-models $(DESTDIR)$(PREFIX)/sbin/biomatch-fetch-models
	sed -i 's|/usr/share/biomatch|$(PREFIX)/share/biomatch|' $(DESTDIR)$(PREFIX)/sbin/biomatch-fetch-models
	install -D -m 644 -t $(DESTDIR)$(PREFIX)/share/biomatch/packs/faceplugin-0.0.1 config/packs/faceplugin/manifest.yaml
	for f in $(shell cd build && find packs/faceplugin-0.0.1 -type f 2>/dev/null); do \
		install -D -m 644 build/$$f $(DESTDIR)$(PREFIX)/share/biomatch/$$f; done
	install -D -m 644 -t $(DESTDIR)$(PREFIX)/share/biomatch/sample config/sample/pairs.csv
	for f in $(patsubst build/samples/%,%,$(wildcard build/samples/*.jpg build/samples/people/*/*.jpg)); do \
		install -D -m 644 build/samples/$$f $(DESTDIR)$(PREFIX)/share/biomatch/sample/$$f; done
	install -D -m 644 -t $(DESTDIR)$(PREFIX)/share/biomatch config/biomatchd.yaml
	sed -i 's|/usr/local|$(PREFIX)|' $(DESTDIR)$(PREFIX)/share/biomatch/biomatchd.yaml
	test -e $(DESTDIR)/etc/biomatchd/biomatchd.yaml || \
		install -D -m 644 -t $(DESTDIR)/etc/biomatchd $(DESTDIR)$(PREFIX)/share/biomatch/biomatchd.yaml
	for g in osia mosip; do test -e $(DESTDIR)/etc/biomatch-$$g/$$g.yaml || \
		install -D -m 644 -t $(DESTDIR)/etc/biomatch-$$g config/$$g.yaml; done
	install -D -m 644 -t $(DESTDIR)$(PREFIX)/share/biomatch/prometheus config/prometheus/biomatchd.rules.yml
	sed -i 's|/usr/share/doc|$(PREFIX)/share/doc|' $(DESTDIR)$(PREFIX)/share/biomatch/prometheus/biomatchd.rules.yml
	install -D -m 644 -t $(DESTDIR)$(PREFIX)/share/doc/biomatchd docs/runbook.md
	install -D -m 644 -t $(DESTDIR)$(PREFIX)/share/biomatch config/postgresql/sharedlog.sql config/policy.yaml config/hongkong.yaml config/doors.yaml config/cards.yaml docs/openapi.json
	install -D -m 644 -t $(DESTDIR)$(PREFIX)/share/biomatch/patroni $(wildcard config/patroni/*)
	install -D -m 644 -t $(DESTDIR)$(PREFIX)/share/biomatch/siem $(wildcard config/siem/*)
	install -D -m 644 -t $(DESTDIR)$(PREFIX)/share/biomatch/grafana config/grafana/biomatchd.json
	install -D -m 755 -t $(DESTDIR)$(PREFIX)/libexec systemd/biomatchd-backup scripts/biomatchd-upgrade
	install -D -m 755 -t $(DESTDIR)$(PREFIX)/sbin systemd/biomatchd-copy
	install -D -m 644 -t $(DESTDIR)$(PREFIX)/lib/systemd/system $(UNITS)
	for f in $(wildcard systemd/*.d/*.conf); do install -D -m 644 $$f $(DESTDIR)$(PREFIX)/lib/systemd/system/$${f#systemd/}; done
	for p in biomatchd biomatch-osia biomatch-mosip; do \
		install -D -m 644 systemd/$$p.sysusers $(DESTDIR)$(PREFIX)/lib/sysusers.d/$$p.conf; \
		install -D -m 644 systemd/$$p.tmpfiles $(DESTDIR)$(PREFIX)/lib/tmpfiles.d/$$p.conf; done
	install -D -m 644 systemd/biomatch-client.sysusers $(DESTDIR)$(PREFIX)/lib/sysusers.d/biomatch-client.conf
	sed -i 's|/usr/local|$(PREFIX)|' $(UNITS:systemd/%=$(DESTDIR)$(PREFIX)/lib/systemd/system/%)
	install -D -m 644 -t $(DESTDIR)$(PREFIX)/share/bash-completion/completions config/completion/biomatch
	install -D -m 644 -t $(DESTDIR)$(PREFIX)/share/zsh/vendor-completions config/completion/_biomatch
	install -D -m 644 -t $(DESTDIR)$(PREFIX)/share/fish/vendor_completions.d config/completion/biomatch.fish
	install -D -m 644 -t $(DESTDIR)$(PREFIX)/share/man/man8 $(wildcard docs/man/*.8)
	install -D -m 644 -t $(DESTDIR)$(PREFIX)/share/man/man1 docs/man/biomatch.1
	install -D -m 644 -t $(DESTDIR)$(PREFIX)/share/man/man5 docs/man/biomatchd.yaml.5
	$(if $(DESTDIR),,scripts/activate $(PREFIX) $(NEW))

uninstall:
	$(if $(DESTDIR),,systemctl --quiet disable --now biomatchd biomatchd-backup.timer biomatchd-archive.timer biomatchd-cert-renew.timer \
		biomatchd-copy.timer biomatch-cert-fetch.timer biomatch-osia biomatch-mosip)
	$(if $(DESTDIR),,systemctl stop 'biomatch-door@*.service' && systemctl --quiet disable biomatch-door@.service || true)
	cd $(DESTDIR)$(PREFIX) && rm -rf bin/biomatch sbin/biomatchd sbin/biomatchd-copy sbin/biomatch-* libexec/biomatch* lib/biomatch \
		lib/systemd/system/biomatch* lib/sysusers.d/biomatch* lib/tmpfiles.d/biomatch* include/biomatch-1 \
		share/biomatch share/doc/biomatchd share/man/man[158]/biomatch* share/bash-completion/completions/biomatch \
		share/zsh/vendor-completions/_biomatch share/fish/vendor_completions.d/biomatch.fish
	rm -f $(DESTDIR)$(LIBDIR)/libbiomatch.a $(DESTDIR)$(LIBDIR)/pkgconfig/biomatch.pc
	$(if $(DESTDIR),,systemctl daemon-reload)

clients:
	scripts/clients build/clients
	scripts/client-go package build/clients

deb:
	./scripts/setup deb
	scripts/deb build/deb

reproducible:
	./scripts/setup deb
	scripts/reproducible

bundle: $(if $(KEY),deb)
	$(if $(KEY),,$(error say which key of gpg signs, as in "make bundle KEY=releases@example.org"))
	./scripts/setup
	scripts/bundle build/bundle "$(KEY)"

image:
	scripts/image $(BASE)

sbom: all
	scripts/sbom $B >$B/biomatchd.spdx.json

# The settings of the manual's site, for Material 8 (Debian 12) and 9 (Debian 13). Build it with `make docs`:
# scripts/generate/manual.py collects the pages, and takes the navigation from docs/README.md.
site_name: biomatchd
use_directory_urls: false # a browser does not open index.html for a folder on a disk
strict: true
theme:
  name: material
  custom_dir: theme
  font: false
  favicon: icon.svg
  logo: icon.svg
  features: [navigation.tabs, navigation.footer, content.code.copy]
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      toggle: {icon: material/weather-night, name: Use dark colours}
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      toggle: {icon: material/weather-sunny, name: Use light colours}
extra_css: [manual.css]
plugins: [search] # for the search box; scripts/generate/search_index.py replaces the index and the ranking
markdown_extensions:
  - def_list
  - sane_lists
  - pymdownx.highlight
  - pymdownx.superfences
  - toc:
      permalink: true
      toc_depth: 3
      # The same anchors as on GitHub.
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}

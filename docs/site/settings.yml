# The settings of Zensical. assemble.py adds the name and the sidebar, and runs it beside the prepared pages.
docs_dir: pages
site_dir: site
# links.py checks the finished site instead, with its links into the reference.
validation: false
plugins:
  - offline
  # Unlike the default, this keeps a name such as hub_away in one piece.
  - search: { separator: '[\s\-,;:!?=*<>{}\[\]()"`/]+|\.(?!\d)' }
extra_css: [assets/manual.css]
theme:
  custom_dir: theme
  font: false # The default fonts come from another host.
  icon: { logo: lucide/refresh-cw }
  features: [content.code.copy, content.tabs.link, navigation.footer, search.highlight]
  palette:
    - { media: "(prefers-color-scheme: light)", scheme: default }
    - { media: "(prefers-color-scheme: dark)", scheme: slate }
markdown_extensions:
  - attr_list
  - pymdownx.highlight
  - pymdownx.superfences
  - pymdownx.tabbed: { alternate_style: true }
  - toc: { permalink: true, toc_depth: 3 }

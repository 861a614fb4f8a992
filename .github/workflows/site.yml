# Builds the manual for each change. Once the repository's variable PUBLISH_SITE is "true", it also publishes main on GitHub Pages.
name: Site

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - run: npm run site -- --base "$BASE"
        env:
          BASE: ${{ vars.SITE_BASE || github.event.repository.name }}
      - uses: actions/upload-pages-artifact@v3
        with:
          path: dist-site

  publish:
    if: github.event_name == 'push' && vars.PUBLISH_SITE == 'true'
    needs: build
    runs-on: ubuntu-latest
    concurrency: pages
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - id: deployment
        uses: actions/deploy-pages@v4

name: Packages

on:
  pull_request:
    paths:
      - .dockerignore
      - .github/workflows/**
      - crates/dev/xtask/src/dist.rs
      - crates/dev/xtask/src/package*
      - crates/dev/xtask/src/package/**
      - crates/dev/system-tests/tests/system/packages/**
      - deploy/debian/**
      - deploy/docker/**
  workflow_call:
  workflow_dispatch:

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    # Built on Debian 12, the binary needs no newer glibc than that. The tests need mount and network namespaces.
    container:
      image: rust:1.95.0-bookworm
      options: --privileged --init
      volumes:
        - /usr/libexec/docker/cli-plugins/docker-compose:/usr/local/bin/docker-compose:ro
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      # No caches: a release is built only from its sources.
      - uses: actions/setup-node@2028fbc5c25fe9cf00d9f06a71cc4710d4507903 # v6.0.0
        with:
          node-version: 22
          package-manager-cache: false
      - uses: actions/setup-go@44694675825211faa026b3c33043df3e48a5fa00 # v6.0.0
        with:
          go-version: stable
          cache: false
      - name: Install the checkers and the security updates of the image's libraries
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          apt-get update
          apt-get upgrade --yes
          apt-get install --yes --no-install-recommends iproute2 lintian shellcheck skopeo strace systemd umoci
          GOBIN=/usr/local/bin go install github.com/rhysd/actionlint/cmd/actionlint@v1.7.12
      - run: cargo xtask dist
      - run: cargo xtask package-test
      - uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with:
          name: packages
          path: |
            target/dist/SHA256SUMS
            target/dist/skep*
          if-no-files-found: error

  # Covers what `cargo xtask package-test` only imitates: systemd and a Docker engine.
  install:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - uses: actions/download-artifact@634f93cb2916e3fdff6788551b99b062d0335ce0 # v5.0.0
        with:
          name: packages
          path: packages
      - name: Run the Debian package under systemd
        run: |
          sudo apt-get install --yes ./packages/skep_*.deb
          sudo systemctl enable --now skep
          timeout 60 sh -c 'until skep health; do sleep 1; done'
          skep deploy models/order/checkout.bpmn
          sudo apt-get purge --yes skep
          sudo test -f /var/lib/skep/skep.version
      - name: Run the image with Docker Compose
        run: |
          docker load --input packages/skep-*.oci.tar
          docker compose --file deploy/docker/compose.yaml up --wait
          docker compose --file deploy/docker/compose.yaml down --volumes

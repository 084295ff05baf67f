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
      - examples/testing/**
      - packages/**
      - tests/launchers/**
  workflow_call:
  workflow_dispatch:

permissions:
  contents: read

jobs:
  build:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 120
    # Built on Debian 12, the binary needs no newer glibc than that. The tests need mount and network namespaces.
    container:
      image: rust:1.100.1-bookworm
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
          node-version: 26
          package-manager-cache: false
      - uses: actions/setup-go@44694675825211faa026b3c33043df3e48a5fa00 # v6.0.0
        with:
          go-version: stable
          cache: false
      - uses: ./.github/actions/toolchains
      - name: Install the checkers and the security updates of the image's libraries
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          apt-get update
          apt-get upgrade --yes
          apt-get install --yes --no-install-recommends iproute2 lintian shellcheck skopeo strace systemd umoci procps
          GOBIN=/usr/local/bin go install github.com/rhysd/actionlint/cmd/actionlint@v1.7.12
      - run: cargo xtask dist
      - run: cargo xtask package-test
      - run: cargo xtask launcher-test
      - uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with:
          name: build-${{ matrix.runner }}
          path: target/dist/skep*
          if-no-files-found: error

  # Covers what `cargo xtask package-test` only imitates: systemd and a Docker engine.
  install:
    needs: build
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - uses: actions/download-artifact@634f93cb2916e3fdff6788551b99b062d0335ce0 # v5.0.0
        with:
          name: build-${{ matrix.runner }}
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

  macos:
    runs-on: macos-15
    timeout-minutes: 180
    env:
      # The wheel's platform tag names this version.
      MACOSX_DEPLOYMENT_TARGET: "11.0"
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - uses: actions/setup-node@2028fbc5c25fe9cf00d9f06a71cc4710d4507903 # v6.0.0
        with:
          node-version: 26
          package-manager-cache: false
      - uses: ./.github/actions/toolchains
      - run: cargo xtask dist --only archive --only wheel --only npm --only maven
      - run: cargo xtask launcher-test
      - uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with:
          name: build-macos-15
          path: target/dist/skep*
          if-no-files-found: error

  # Makes the files of a release: the image, the npm package and the jar each hold all their platforms.
  combine:
    needs: [build, macos]
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - uses: actions/setup-node@2028fbc5c25fe9cf00d9f06a71cc4710d4507903 # v6.0.0
        with:
          node-version: 26
          package-manager-cache: false
      - uses: ./.github/actions/toolchains
      - uses: actions/download-artifact@634f93cb2916e3fdff6788551b99b062d0335ce0 # v5.0.0
        with:
          pattern: build-*
          path: builds
      - name: Build the npm package and the jar
        run: |
          mkdir release native
          mv builds/*/*.{tar.gz,deb,oci.tar,whl} release
          tar --extract --strip-components=1 --directory native --file release/*-x86_64-unknown-linux-gnu.tar.gz
          cargo xtask dist --binary native/skep --only npm --only maven \
            --maven-group "io.github.${GITHUB_REPOSITORY_OWNER,,}" --include release/*.tar.gz
          cp target/dist/skep* release
      - name: Combine the images
        run: |
          read -r _ version _ < <(native/skep --version)
          buildah manifest create skep
          for image in release/*.oci.tar; do buildah manifest add skep "oci-archive:$image"; done
          buildah manifest push --all --format oci skep "oci-archive:release/skep-$version-linux.oci.tar:$version"
      - run: sha256sum skep* > SHA256SUMS
        working-directory: release
      - uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with:
          name: packages
          path: release
          if-no-files-found: error
      - uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with:
          name: maven-central
          path: target/dist/work/central
          if-no-files-found: error

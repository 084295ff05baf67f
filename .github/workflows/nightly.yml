name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_call:
  workflow_dispatch:

permissions:
  contents: read

jobs:
  verify:
    uses: ./.github/workflows/ci.yml
    with:
      full: true

  check:
    strategy:
      fail-fast: false
      matrix:
        step: [advisories, long, valgrind, sim, mutations, size, counts, history, crash, cluster, chaos, upgrade, s3, login, operaton, feel-oracle, placement, kubernetes, runtimes, launchers, libraries, fuzz]
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    # The cluster and Kubernetes tests need root, namespaces, and an init that reaps processes.
    container:
      image: rust:1.100.1-bookworm
      # The simulator keeps its databases in /dev/shm.
      options: --privileged --init --shm-size=2g
      volumes:
        - /usr/share/miniconda:/usr/share/miniconda
    # In a container the default is sh.
    defaults:
      run:
        shell: bash
    env:
      STEP: ${{ matrix.step }}
      SKEP_CONSOLE: ${{ contains(fromJSON('["login", "size", "counts", "history", "runtimes", "launchers"]'), matrix.step) && 'required' || 'off' }}
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          # The steps `upgrade` and `history` build earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - if: env.SKEP_CONSOLE == 'required'
        uses: actions/setup-node@2028fbc5c25fe9cf00d9f06a71cc4710d4507903 # v6.0.0
        with:
          node-version: 26
          package-manager-cache: false
      - if: matrix.step == 'login'
        uses: actions/setup-go@44694675825211faa026b3c33043df3e48a5fa00 # v6.0.0
        with:
          go-version: stable
          cache: false
      - if: contains(fromJSON('["login", "operaton", "feel-oracle", "launchers", "placement", "runtimes"]'), matrix.step)
        uses: ./.github/actions/toolchains
      - name: Install what the step needs
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          apt-get update
          apt-get install --yes --no-install-recommends iproute2 procps
          conda_forge() {
            /usr/share/miniconda/bin/conda create --yes --quiet --prefix /opt/tools --override-channels --channel conda-forge "$@"
            echo /opt/tools/bin >> "$GITHUB_PATH"
          }
          case $STEP in
            advisories) cargo install --locked cargo-deny ;;
            counts | valgrind) apt-get install --yes --no-install-recommends valgrind ;;
            s3) conda_forge seaweedfs=4.18 ;;
            kubernetes)
              apt-get install --yes --no-install-recommends bubblewrap
              conda_forge etcd kubernetes-server=1.34 kubernetes-client=1.34 kubernetes-helm=4.2
              ;;
            runtimes)
              apt-get install --yes --no-install-recommends qemu-system-x86 qemu-utils mmdebstrap e2fsprogs openssh-client
              conda_forge docker-compose coredns etcd kubernetes-{server,node,client}=1.34 kubernetes-helm=4.2
              ;;
            fuzz)
              cargo install --locked cargo-fuzz
              note="The corpus lacks the DMN TCK and the public models, which are not in the repository."
              echo "::warning title=Fuzzing::$note"
              echo "$note" >> "$GITHUB_STEP_SUMMARY"
              ;;
          esac
      - run: cargo xtask nightly --no-record --only "$STEP"
      - if: failure()
        uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with:
          name: nightly-${{ matrix.step }}
          path: |
            fuzz/artifacts
            target/cluster-test/**/*.log
            target/cluster-test/**/report.json
            target/compat/operaton/*.log
            target/compat/operaton/failures
            target/nightly/*.log
            target/runtimes/scenario-*/*.log
            target/testbench/runs
            target/tmp/**/*.log
          if-no-files-found: ignore

name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
    inputs:
      full:
        description: Also run the slow steps and tests
        type: boolean
        default: false

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}-${{ inputs.full && 'full' || 'quick' }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 180
    # .ci/run installs Debian packages. The cluster tests need network namespaces, and an init that reaps processes.
    container:
      image: rust:1.100.1-bookworm
      # The simulator keeps its databases in /dev/shm.
      options: --privileged --init --shm-size=2g
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          # Upgrade tests build earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@2028fbc5c25fe9cf00d9f06a71cc4710d4507903 # v6.0.0
        with:
          node-version: 26
          package-manager-cache: false
      - uses: actions/setup-go@44694675825211faa026b3c33043df3e48a5fa00 # v6.0.0
        with:
          go-version: stable
          cache: false
      - uses: ./.github/actions/toolchains
      - name: Install Helm
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          go install helm.sh/helm/v4/cmd/helm@v4.2.0
      - run: cargo install --locked mdbook@0.5.2 mdbook-mermaid@0.17.0 cargo-deny@0.19.0
      # The list of known failures is for these folders at this commit. The checksum covers their models and cases.
      - name: Fetch the DMN TCK
        shell: bash
        env:
          REPOSITORY: https://github.com/dmn-tck/tck
          COMMIT: 0dbcaf9b
          CHECKSUM: cea2b550238f98a835f461ccd15583877ffa4b790b49ebba5c4723530977649c
        run: |
          mapfile -t folders < crates/dmn/tests/tck-folders.txt
          cd "$RUNNER_TEMP"
          skip() {
            echo "::warning title=The DMN TCK is skipped::$1"
            echo "**The DMN TCK is skipped.** $1" >> "$GITHUB_STEP_SUMMARY"
            exit 0
          }
          git clone --quiet --no-checkout "$REPOSITORY" tck || skip "Cannot clone $REPOSITORY."
          git -C tck checkout --quiet "$COMMIT" -- "${folders[@]/#/TestCases/}" || skip "Cannot check out $COMMIT."
          cd tck/TestCases
          found=$(find . -type f \( -name '*.dmn' -o -name '*.xml' \) | LC_ALL=C sort | xargs -d '\n' sha256sum | sha256sum)
          [ "${found%% *}" = "$CHECKSUM" ] || skip "Its checksum is ${found%% *}, not $CHECKSUM."
          echo "SKEP_TCK=$PWD" >> "$GITHUB_ENV"
      - shell: bash
        run: .ci/run ${{ inputs.full && '--full' || '' }} > >(tee "$RUNNER_TEMP/ci.log") 2>&1
      # The public models come from many repositories at unknown revisions, so their tests are always listed here.
      - name: Report skipped tests
        if: ${{ !cancelled() }}
        shell: bash
        run: |
          grep --text --only-matching --extended-regexp '(^SKIPPED |([^ ]+ +)?SKIPPED: ).*' "$RUNNER_TEMP/ci.log" > "$RUNNER_TEMP/skipped" || [ $? = 1 ]
          mapfile -t skipped < <(sort --unique "$RUNNER_TEMP/skipped")
          [ "${#skipped[@]}" -gt 0 ] || exit 0
          echo "::warning title=Skipped tests::${#skipped[@]} checks skipped themselves; the job summary names them."
          printf '%s\n' '### Skipped tests' '```' "${skipped[@]}" '```' >> "$GITHUB_STEP_SUMMARY"
      - run: cargo xtask portable

  macos:
    runs-on: macos-15
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - uses: actions/setup-node@2028fbc5c25fe9cf00d9f06a71cc4710d4507903 # v6.0.0
        with:
          node-version: 26
          package-manager-cache: false
      - uses: ./.github/actions/toolchains
      # Without CI, a test whose counterpart is not installed is skipped.
      - run: env -u CI cargo xtask test

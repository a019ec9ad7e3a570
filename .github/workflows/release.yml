name: release

on:
  push:
    tags: ['v*']
  release:
    types: [published]

permissions:
  contents: read

jobs:
  build:
    if: github.event_name == 'push'
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    steps:
      - uses: actions/checkout@fbc6f3992d24b796d5a048ff273f7fcc4a7b6c09 # v5.1.0
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-java@b6effb05e454b25005698d916606bdc6ffcbf961 # v5.7.0
        with:
          distribution: temurin
          java-version: 17
      - uses: mamba-org/setup-micromamba@add3a49764cedee8ee24e82dfde87f5bc2914462 # v2.0.7
        with:
          init-shell: none
      - run: .ci/run
      - run: .ci/run long-plugin long-commands long-kafka
      - run: IMAGE_REGISTRY=ghcr.io/${GITHUB_REPOSITORY_OWNER,,} bin/release --verify "$GITHUB_REF_NAME"
      - run: .ci/scan
      - run: .ci/containers
      - uses: actions/upload-artifact@ea165f8d65b6e75b540449e92b4886f43607fa02 # v4.6.2
        with:
          name: release
          path: target/release/

  # A job of its own, so that the build and its dependencies never see a token that can write.
  draft:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      contents: write
      # To sign and store the attestation.
      id-token: write
      attestations: write
    steps:
      - uses: actions/download-artifact@d3f86a106a0bac45b974a628896c90dbdf5c8093 # v4.3.0
        with:
          name: release
          path: release
      - uses: actions/attest-build-provenance@96278af6caaf10aea03fd8d33a09a777ca52d62f # v3.2.0
        with:
          subject-path: release/*
      - run: gh release create "$GITHUB_REF_NAME" release/* --draft --verify-tag --notes 'See CHANGELOG.md.'
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}

  # The images become public with the release: only once somebody has published the draft, and from its own files.
  images:
    if: github.event_name == 'release'
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: read
      packages: write
    env:
      GH_REPO: ${{ github.repository }}
      GH_TOKEN: ${{ github.token }}
    steps:
      - run: gh release download "$GITHUB_REF_NAME" && sha512sum -c SHA512SUMS
      - run: podman login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
      - name: Build on the official base image, and push
        run: |
          push() { # CONTAINERFILE NAME
            image=ghcr.io/${GITHUB_REPOSITORY_OWNER,,}/$2:${GITHUB_REF_NAME#v}
            # With its cache, Podman would take the first platform's image of the plugins for the second too.
            for platform in linux/amd64 linux/arm64; do
              podman build --pull=always --no-cache --platform "$platform" --file "$1" --manifest "$image" \
                --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" .
            done
            podman manifest push --all "$image" "docker://$image"
          }
          push command.Containerfile shelfmark
          push plugins.Containerfile shelfmark-plugins

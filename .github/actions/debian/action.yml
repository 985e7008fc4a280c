name: Run on Debian 12
description: >-
  GitHub's runners have Ubuntu, while Gantry's images and packages are built on Debian 12. This runs a command in a
  privileged Debian container, because the local cluster needs mounts, cgroups and network namespaces.

inputs:
  command:
    description: The shell command to run in the root of the repository.
    required: true

runs:
  using: composite
  steps:
    - uses: mamba-org/setup-micromamba@v3
      with:
        init-shell: none
    - uses: actions/cache@v6
      with:
        path: ${{ runner.temp }}/cache
        key: ${{ github.job }}-${{ github.sha }}
        restore-keys: ${{ github.job }}-
    - shell: bash
      env:
        COMMAND: ${{ inputs.command }}
      # /run and /var/lib/docker-local are volumes, because containerd and Docker cannot keep their layers on overlayfs.
      run: |
        sudo modprobe -a br_netfilter nf_tables overlay
        mkdir -p "$RUNNER_TEMP/cache"
        status=0
        docker run --rm --init --privileged --cgroupns host --ulimit nofile=1048576 \
          --volume /run --volume /var/lib/docker-local --volume /dev:/dev \
          --volume "$PWD:/src" --volume "$RUNNER_TEMP/cache:/root/.cache" \
          --volume "$(command -v micromamba):/usr/local/bin/micromamba:ro" \
          --workdir /src --env CI --env COMMAND --env GITHUB_REF_NAME debian:bookworm bash -ec '
            apt-get update -qq
            apt-get install -y -qq --no-install-recommends ca-certificates git
            git config --global safe.directory /src
            mount --make-rshared /
            eval "$COMMAND"' || status=$?
        sudo chown -R "$(id -u)" . "$RUNNER_TEMP/cache"
        exit "$status"
    - if: failure()
      uses: actions/upload-artifact@v7
      with:
        name: test-logs-${{ github.job }}
        path: build/test-logs

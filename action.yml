name: faultline
description: Run a suite or a hunt of faultline, and keep its reports.
inputs:
  args:
    description: >-
      The arguments of faultline, such as "suite core" or "hunt --system etcd --for 20m". Quotes group words;
      nothing is expanded. Without arguments, the action only puts faultline into the PATH of later steps.
    default: ""
  shrink:
    description: How long a suite may search for the cause after a case has failed. 0 turns the experiments off.
    default: 5m
  runs:
    description: The folder for the runs and their reports.
    default: runs
  artifact:
    description: The name of the artifact with that folder. It must be unique within the workflow.
    default: faultline-${{ github.job }}-${{ strategy.job-index }}
runs:
  using: composite
  steps:
    # setup-go changes PATH and GOTOOLCHAIN for the rest of the job, whose own code may need another version of Go.
    - name: Remember the job's Go
      shell: bash
      run: |
        printf '%s\n' "$PATH" >"$RUNNER_TEMP/faultline-path"
        printf 'GOTOOLCHAIN=%s\n' "${GOTOOLCHAIN:-}" >"$RUNNER_TEMP/faultline-env"
    - uses: actions/setup-go@v7
      with:
        go-version: "1.27" # go.mod would select 1.27.0
        check-latest: true
        cache: false # the next steps cache the finished program, which is far smaller than Go's build cache
    # hashFiles cannot read the action's folder, which is outside the workspace.
    - name: Name the caches
      id: keys
      shell: bash
      env:
        ARGS: ${{ inputs.args }}
      run: |
        cd "$GITHUB_ACTION_PATH"
        sources=$(find . -path ./.git -prune -o -path ./bin -prune -o -type f -print | LC_ALL=C sort)
        hash=$({ echo "$sources"; tr '\n' '\0' <<<"$sources" | xargs -0 cat; } | git hash-object --stdin)
        {
          echo "folder=$PWD/bin"
          echo "program=faultline-program-$RUNNER_OS-$RUNNER_ARCH-$hash"
          echo "images=faultline-images-$RUNNER_OS-$RUNNER_ARCH-$(git hash-object --stdin <<<"$hash $ARGS")-"
        } >>"$GITHUB_OUTPUT"
    # Restoring and saving are separate steps, since actions/cache saves nothing in a job that fails.
    - id: program
      uses: actions/cache/restore@v6
      with:
        path: ${{ steps.keys.outputs.folder }}
        key: ${{ steps.keys.outputs.program }}
    - name: Build faultline
      if: steps.program.outputs.cache-hit != 'true'
      shell: bash
      env:
        # GitHub clears GITHUB_ACTION_REPOSITORY in this step, but the expression has the value (actions/runner#2473).
        REPOSITORY: ${{ github.action_repository }}
      run: make -C "$GITHUB_ACTION_PATH" build
    - if: steps.program.outputs.cache-hit != 'true'
      uses: actions/cache/save@v6
      with:
        path: ${{ steps.keys.outputs.folder }}
        key: ${{ steps.keys.outputs.program }}
    # Each line of GITHUB_PATH moves its folder to the front. The new Go stays at the end, for jobs that had none.
    - name: Restore the job's Go
      shell: bash
      run: |
        cat "$RUNNER_TEMP/faultline-env" >>"$GITHUB_ENV"
        IFS=: read -r -a folders <"$RUNNER_TEMP/faultline-path"
        for ((i = ${#folders[@]} - 1; i >= 0; i--)); do printf '%s\n' "${folders[i]}"; done >>"$GITHUB_PATH"
        echo "$GITHUB_ACTION_PATH/bin" >>"$GITHUB_PATH"
    - id: cached
      if: inputs.args != ''
      uses: actions/cache/restore@v6
      with:
        path: ${{ runner.temp }}/faultline-images.tar
        key: ${{ steps.keys.outputs.images }}
        restore-keys: ${{ steps.keys.outputs.images }}
    - name: Load the images
      if: steps.cached.outputs.cache-matched-key != ''
      shell: bash
      run: docker load --input "$RUNNER_TEMP/faultline-images.tar" || echo "Faultline will build the images again."
    - name: Run faultline
      id: run
      if: inputs.args != ''
      shell: bash
      env:
        ARGS: ${{ inputs.args }}
        RUNS: ${{ inputs.runs }}
        SHRINK: ${{ inputs.shrink }}
      run: |
        xargs printf '%s\n' <<<"$ARGS" >"$RUNNER_TEMP/faultline-args"
        words=()
        while IFS= read -r word; do words+=("$word"); done <"$RUNNER_TEMP/faultline-args"
        flags=(--runs "$RUNS" --junit "$RUNS/junit.xml")
        if [ "${words[0]}" = suite ]; then flags+=(--annotations --markdown "$GITHUB_STEP_SUMMARY" --shrink "$SHRINK"); fi
        mkdir -p "$RUNS"
        faultline "${words[0]}" "${flags[@]}" "${words[@]:1}" | tee "$RUNNER_TEMP/faultline-output"
    - if: always() && inputs.args != ''
      uses: actions/upload-artifact@v7
      with:
        name: ${{ inputs.artifact }}
        path: ${{ inputs.runs }}
    # A suite prints the report of its worst failure first. A run and a hunt print their page last.
    - name: Find the failing report
      id: failing
      if: always() && steps.run.outcome == 'failure'
      shell: bash
      env:
        ARTIFACT: ${{ inputs.artifact }}
      run: |
        output=$RUNNER_TEMP/faultline-output
        page=$(sed -n 's/^  Report: //p' "$output" | sed -n 1p)
        [ -f "$page" ] || page=$(sed -En 's/^(report|summary): +(.*\.html)$/\2/p' "$output" | tail -n 1)
        [ -f "$page" ] || exit 0
        cp "$page" "$RUNNER_TEMP/$ARTIFACT.html" # the file's name becomes that of the artifact
        echo "page=$RUNNER_TEMP/$ARTIFACT.html" >>"$GITHUB_OUTPUT"
    - id: report
      if: always() && steps.failing.outputs.page != ''
      uses: actions/upload-artifact@v7
      with:
        path: ${{ steps.failing.outputs.page }}
        archive: false
    - name: Link the failing report
      if: always() && steps.report.outputs.artifact-url != ''
      shell: bash
      env:
        URL: ${{ steps.report.outputs.artifact-url }}
      run: echo "**[Open the report of the failure]($URL)**" >>"$GITHUB_STEP_SUMMARY"
    # Faultline trusts no loaded copy of its own image, and the image of a --binary changes with each commit.
    - name: Pack the images
      id: packed
      if: ${{ !cancelled() && inputs.args != '' }}
      shell: bash
      env:
        PREFIX: ${{ steps.keys.outputs.images }}
        RESTORED: ${{ steps.cached.outputs.cache-matched-key }}
      run: |
        images=$(docker images --format '{{.Repository}}:{{.Tag}}' 'faultline/*' |
          grep -Ev '^faultline/faultline:|:binary-|<none>' | sort) || exit 0
        key=$PREFIX$(git hash-object --stdin <<<"$images")
        if [ "$key" != "$RESTORED" ] && xargs docker save --output "$RUNNER_TEMP/faultline-images.tar" <<<"$images"; then
          echo "key=$key" >>"$GITHUB_OUTPUT"
        fi
    - if: ${{ !cancelled() && steps.packed.outputs.key != '' }}
      uses: actions/cache/save@v6
      with:
        path: ${{ runner.temp }}/faultline-images.tar
        key: ${{ steps.packed.outputs.key }}

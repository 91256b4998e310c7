name: faultline
description: Run a suite or a hunt of faultline, and keep its reports.
inputs:
  args:
    description: >-
      The arguments of faultline, such as "suite etcd" or "hunt --system etcd --for 20m". Quotes group words;
      nothing is expanded. Without arguments, the action only puts faultline into the PATH of later steps.
    default: ""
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
        go-version-file: ${{ github.action_path }}/go.mod
        cache: false
    - name: Build faultline
      shell: bash
      run: make -C "$GITHUB_ACTION_PATH" build
    # Each line of GITHUB_PATH moves its folder to the front. The new Go stays at the end, for jobs that had none.
    - name: Restore the job's Go
      shell: bash
      run: |
        cat "$RUNNER_TEMP/faultline-env" >>"$GITHUB_ENV"
        IFS=: read -r -a folders <"$RUNNER_TEMP/faultline-path"
        for ((i = ${#folders[@]} - 1; i >= 0; i--)); do printf '%s\n' "${folders[i]}"; done >>"$GITHUB_PATH"
        echo "$GITHUB_ACTION_PATH/bin" >>"$GITHUB_PATH"
    - name: Run faultline
      if: inputs.args != ''
      shell: bash
      env:
        ARGS: ${{ inputs.args }}
        RUNS: ${{ inputs.runs }}
      run: |
        xargs printf '%s\n' <<<"$ARGS" >"$RUNNER_TEMP/faultline-args"
        words=()
        while IFS= read -r word; do words+=("$word"); done <"$RUNNER_TEMP/faultline-args"
        flags=(--runs "$RUNS" --junit "$RUNS/junit.xml")
        if [ "${words[0]}" = suite ]; then flags+=(--annotations --markdown "$GITHUB_STEP_SUMMARY"); fi
        mkdir -p "$RUNS"
        faultline "${words[0]}" "${flags[@]}" "${words[@]:1}"
    - if: always() && inputs.args != ''
      uses: actions/upload-artifact@v7
      with:
        name: ${{ inputs.artifact }}
        path: ${{ inputs.runs }}

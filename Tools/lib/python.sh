# Virtual environments for the scripts in Tools that run Python. Sourced after setup.sh.

# need_environment NAME LIST: .venv-NAME with the packages of the list, all of them pinned. It is
# made anew when the list has changed.
need_environment() {
    local folder=$root/.venv-$1 list=$2
    cmp -s "$list" "$folder/installed.txt" && return 0
    install_packages python3 python3-venv
    # Debian's Python is built with a profile, and takes a third less time than a plain build.
    local python=python3
    [ ! -f /etc/debian_version ] || python=/usr/bin/python3
    say "Installing Python packages into ${folder##*/}"
    "$python" -m venv --clear "$folder" || fail "there is no virtual environment; see the message above"
    "$folder/bin/python" -m pip install --quiet --disable-pip-version-check -r "$list" >&2 ||
        fail "pip could not install what $list names; see the message above"
    cp "$list" "$folder/installed.txt"
}

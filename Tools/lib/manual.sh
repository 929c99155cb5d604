# The man page and the shell completions of a program, made from its own help so that they cannot age.
# shellcheck shell=bash

# manual_section PROGRAM WORD...: the help of a command and of all below it, as roff.
manual_section() {
    local help word
    help=$(COLUMNS=72 "$@" --help)
    if [ $# -gt 1 ]; then printf '.SS "%s"\n' "${*:2}"; fi
    echo .nf
    sed -e 's/^OVERVIEW: //; s/\\/\\e/g; s/-/\\-/g; s/`/\\(ga/g; s/…/.../g' -e "s/'/\\\\(aq/g" \
        -e 's/^\./\\\&./; s/^[A-Z][A-Z ]*:/\\fB&\\fR/' <<<"$help"
    echo .fi
    if [ $# -eq 1 ]; then echo .SH COMMANDS; fi
    sed -n '/^[A-Z ]*SUBCOMMANDS:/,/^$/s/^  \([a-z]\+\).*/\1/p' <<<"$help" | while read -r word; do
        manual_section "$@" "$word"
    done
}

# install_manual PROGRAM PURPOSE GUIDE SHARE: writes both below SHARE, which stands for /usr/share.
install_manual() {
    local name=${1##*/} share=$4
    {
        printf '.TH %s 1 "" "Magpie %s"\n' "${name^^}" "$("$1" --version)"
        printf '.SH NAME\n%s \\- %s\n.SH DESCRIPTION\n' "$name" "$2"
        manual_section "$1"
        printf '.SH "SEE ALSO"\n/usr/share/doc/magpie/%s\n' "$3"
    } | gzip -9n | install -D -m 0644 /dev/stdin "$share/man/man1/$name.1.gz"
    "$1" --generate-completion-script bash | sed '1{/^#!/d}' |
        install -D -m 0644 /dev/stdin "$share/bash-completion/completions/$name"
    "$1" --generate-completion-script zsh | install -D -m 0644 /dev/stdin "$share/zsh/vendor-completions/_$name"
    "$1" --generate-completion-script fish | install -D -m 0644 /dev/stdin "$share/fish/vendor_completions.d/$name.fish"
}

# Shared by the scripts in Tools: what a fresh Debian 12 machine lacks is installed here, and
# nowhere else. Sourced, never run.

root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
cd "$root" || exit 1

say() { printf '\033[1m%s  %s\033[0m\n' "$(date +%T)" "$*" >&2; }
fail() { printf '%s: %s\n' "$(basename "$0")" "$*" >&2; exit 1; }

# sudo is for apt alone: a build or a data directory that belongs to root would be in the way later.
if [ "$(id -u)" = 0 ] && [ -n "${SUDO_USER:-}" ] && [ "$SUDO_USER" != root ]; then
    say "Called through sudo: going on as $SUDO_USER."
    exec sudo -u "$SUDO_USER" -H -- env PATH="$PATH" "$0" "$@"
fi

# Debian's packages by purpose. The first list is all that a build needs.
packages=(git pkg-config binutils libc6-dev libgcc-12-dev libstdc++-12-dev libssl-dev liblz4-dev libzstd-dev libstemmer-dev libxxhash-dev libmimalloc-dev zlib1g-dev unicode-data bzip2 esbuild)
test_packages=(nodejs openssl pebble python3 python3-venv xz-utils)
smoke_packages=(python3 procps)
released_packages=(xz-utils)
outside_packages=(openssl util-linux nginx apache2-bin media-types chromium ffmpeg libheif-examples libimage-exiftool-perl faketime gcc zbar-tools oathtool iproute2 prometheus-alertmanager curl)
slow_outside_packages=(testssl.sh firefox-esr webkit2gtk-driver xvfb prometheus snowball-data
    btrfs-progs coturn libnginx-mod-stream)
command -v java >/dev/null || slow_outside_packages+=(default-jdk-headless)
packaging_packages=(dpkg-dev xz-utils ca-certificates)
clean_root_packages=(debootstrap pebble openssl iproute2 python3)
unpacked_image_packages=(umoci skopeo util-linux openssl iproute2 python3 python3-yaml)

install_packages() {
    local missing=() package
    command -v dpkg-query >/dev/null || {
        say "This is no Debian: make sure that the equivalents of these are there: $*"
        return 0
    }
    for package in "$@"; do
        [ "$(dpkg-query -W -f '${db:Status-Status}' "$package" 2>/dev/null)" = installed ] || missing+=("$package")
    done
    [ ${#missing[@]} = 0 ] && return 0
    say "Installing ${missing[*]}"
    local as_root=()
    if [ "$(id -u)" != 0 ]; then
        command -v sudo >/dev/null || fail "these packages are missing and there is no sudo: as root, run: apt-get update && apt-get install ${missing[*]}"
        as_root=(sudo)
    fi
    "${as_root[@]}" apt-get update -qq || fail "apt-get update failed; see the message above"
    "${as_root[@]}" env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${missing[@]}" >&2 ||
        fail "apt-get install failed; see the message above"
}

need_swift() {
    local remedy="get Swift 6.3 for Debian 12 from https://www.swift.org/install/linux/ and put its usr/bin on PATH"
    command -v swift >/dev/null || fail "there is no swift on PATH: $remedy"
    local version
    version=$(swift --version 2>/dev/null | sed -n 's/.*Swift version \([0-9]*\)\.\([0-9]*\).*/\1 \2/p' | head -1)
    [ -n "$version" ] || fail "'swift --version' says nothing of a version: $remedy"
    set -- $version
    if [ "$1" -lt 6 ] || { [ "$1" = 6 ] && [ "$2" -lt 3 ]; }; then
        fail "swift $1.$2 is too old, Magpie needs 6.3: $remedy"
    fi
}

# need_programs FOLDER PROGRAM...: for scripts that test a build and make none.
need_programs() {
    local program
    for program in "${@:2}"; do
        [ -x "$1/$program" ] || fail "there is no $1/$program; build what is needed with: Tools/build ${*:2}"
    done
}

# need_disk GIGABYTES: what a build folder grows to.
need_disk() {
    local free
    free=$(df --output=avail -k . | tail -1)
    [ "$free" -ge $(($1 * 1024 * 1024)) ] || fail "the build needs about $1 GB of disk and $(df --output=avail -h . | tail -1 | tr -d ' ') are free in $root"
}

# duration SECONDS: the same in words, such as "2 min 5 s".
duration() {
    if [ "$1" -lt 60 ]; then echo "$1 s"; else echo "$(($1 / 60)) min $(($1 % 60)) s"; fi
}

# wrap_toolchain FOLDER: mirrors Swift's toolchain by links, with the scripts of Tools/lib/compilers as
# its compilers. SwiftPM has no other way to give flags to one module of another package, and it
# looks for the rest of the toolchain beside the compiler.
wrap_toolchain() {
    local real file
    real=$(swiftc -print-target-info | sed -n 's|.*"runtimeResourcePath": "\(.*\)/lib/swift".*|\1|p')
    [ -x "$real/bin/swiftc" ] || fail "swiftc does not say where its toolchain is: use Swift from swift.org"
    if [ "$(readlink "$1/real")" != "$real" ]; then
        rm -rf "$1"
        mkdir -p "$1/bin"
        ln -s "$real"/bin/* "$1/bin"
        ln -s "$real"/{include,lib,libexec,share} "$1"
        ln -s "$real" "$1/real"
    fi
    for file in "$root"/Tools/lib/compilers/*; do
        cmp -s "$file" "$1/bin/${file##*/}" || cp --remove-destination "$file" "$1/bin"
    done
}

# swift_in CONFIGURATION COMMAND ARGUMENT...: `swift build` or `swift test` with the project's flags.
# All scripts pass the same ones, since SwiftPM compiles again when a flag changes.
swift_in() {
    local flags=(-c "$1") toolchain=$PWD/.build/toolchain
    wrap_toolchain "$toolchain"
    # Debug information is most of a release program's size and much of its build's time.
    [ "$1" = debug ] || [ "${DEBUG_INFO:-}" = true ] || flags+=(-debug-info-format none)
    # Tests and programs share one build: optimized, with all assertions.
    [ "${TESTABLE:-}" != true ] || flags+=(--traits Testable)
    # SwiftPM plans anew for half a minute when a variable differs, so those of the scripts stay out.
    # With SWIFTNIO_STRICT, a test that uses an event loop after its shutdown crashes.
    env -u _ -u OLDPWD -u SHLVL -u SECONDS_BEFORE SWIFTNIO_STRICT=1 \
        SWIFT_EXEC="$toolchain/bin/swiftc" CC="$toolchain/bin/clang" \
        swift "$2" "${flags[@]}" "${@:3}"
}

# Says twice a minute that the build goes on, for as long as the script lives. The compiler is silent
# while it optimizes a module.
report_progress() {
    local start=$SECONDS due=30
    while sleep 1 >/dev/null 2>&1 && kill -0 $$ 2>/dev/null; do
        [ $((SECONDS - start)) -ge $due ] || continue
        # On a terminal, SwiftPM's own line has no end yet.
        [ ! -t 2 ] || printf '\r\033[K' >&2
        say "Still building, $(duration $due) so far."
        due=$((due + 30))
    done
}

# build CONFIGURATION ARGUMENT...: the arguments go to `swift build`, and must name a product. Without
# one, SwiftPM also compiles the programs of other packages, protobuf's compiler among them.
build() {
    if [ ! -d .build/"$1" ]; then
        say "The first $1 build is long (see README.md), and takes about 2 GB in .build. Later ones are quicker."
        need_disk 3
    fi
    report_progress &
    local reporter=$! status=0
    # The compilers spend about a tenth less time when their heap grows in huge pages and large steps.
    GLIBC_TUNABLES=${GLIBC_TUNABLES:-glibc.malloc.hugetlb=1:glibc.malloc.top_pad=33554432:glibc.malloc.tcache_count=1024} \
        swift_in "$1" build "${@:2}" >&2 || status=$?
    kill "$reporter" 2>/dev/null || true
    wait "$reporter" 2>/dev/null || true
    [ $status = 0 ] || fail "the build failed; the errors stand above"
}

# Makes the container image and its compose files. Sourced after setup.sh, never run.
#
# An image is a few tar and JSON files, so this needs neither an engine nor root. umoci could write
# them too, but not the health check, which is Docker's addition to the format.

# The user and group of the server. The number stays: people's volumes belong to it.
image_user=10001
# A new named volume takes its owner from the image's directory of the same path. Group 0
# may write there too, since OpenShift runs an image as any user of that group.
image_volumes=(var/lib/magpie var/backups/magpie)

# add_debian_package TREE PACKAGE: its licence, and its version where scanners of images look for it.
add_debian_package() {
    install -D "/usr/share/doc/$2/copyright" "$1/usr/share/doc/$2/copyright"
    dpkg-query --status "$2" | install -D /dev/stdin "$1/var/lib/dpkg/status.d/$2"
}

# add_libraries TREE PROGRAM: the loader and the shared libraries, from this machine's Debian.
add_libraries() {
    local found library file owner
    found=$(env -i ldd "$2")
    [[ $found != *"not found"* ]] || fail "this machine lacks a library of $2: $found"
    for library in $(grep -o '/[^ ]*' <<<"$found"); do
        install -D "$library" "$1$library"
        file=$(realpath "$library")
        # Debian 12 knows some files of /usr/lib by their former path.
        owner=$(dpkg-query --search "$file" 2>/dev/null || dpkg-query --search "${file#/usr}") ||
            fail "$library is of no Debian package, so its licence is unknown"
        add_debian_package "$1" "$(tail -1 <<<"$owner" | cut -d: -f1)"
    done
}

# fill_root TREE PROGRAM LICENCES: all files of the image. It needs no time zones, which the program
# contains, and no modules for names, since glibc contains those for /etc/hosts and the DNS.
fill_root() {
    local tree=$1
    mkdir -p "$tree"/{dev,proc,sys,tmp,etc/ssl/certs} "${image_volumes[@]/#/$tree/}"
    install -D "$2" "$tree/usr/bin/magpie"
    add_libraries "$tree" "$2"
    install -D -t "$tree/usr/share/doc/magpie" "$3" "$root/Tools/packaging/copyright"
    cp -rL /usr/share/common-licenses "$tree/usr/share"
    cp -L /etc/os-release /etc/debian_version "$tree/etc"

    # This machine's own bundle may hold private authorities, which the image must not trust.
    awk 1 /usr/share/ca-certificates/mozilla/*.crt >"$tree/etc/ssl/certs/ca-certificates.crt"
    add_debian_package "$tree" ca-certificates

    printf '%s\n' root:x:0:0::/:/usr/sbin/nologin \
        "magpie:x:$image_user:$image_user::/var/lib/magpie:/usr/sbin/nologin" >"$tree/etc/passwd"
    printf '%s\n' root:x:0: "magpie:x:$image_user:" >"$tree/etc/group"
    printf '%s\n' 'passwd: files' 'group: files' 'hosts: files dns' >"$tree/etc/nsswitch.conf"

    chmod -R a-s,u=rwX,go=rX "$tree"
    find "$tree/usr/share" "$tree/var" -type f -exec chmod 644 {} +
    chmod 1777 "$tree/tmp"
    chmod 770 "${image_volumes[@]/#/$tree/}"
}

# steady_tar FOLDER OWNER ARGUMENT...: tar, with nothing in its output that depends on the machine.
steady_tar() {
    tar -C "$1" --format=ustar --sort=name --owner="$2" --group="$2" --numeric-owner \
        --mtime="@$SOURCE_DATE_EPOCH" "${@:3}"
}

digest() { sha256sum "$1" | cut -d' ' -f1; }

# add_blob LAYOUT FILE TYPE: stores a file under its digest, and prints the members that refer to it.
add_blob() {
    local name
    name=$(digest "$2")
    install -D -m 0644 "$2" "$1/blobs/sha256/$name"
    printf '"mediaType": "application/vnd.oci.image.%s", "digest": "sha256:%s", "size": %s' \
        "$3" "$name" "$(stat -c %s "$2")"
}

# image_configuration VERSION PLATFORM LAYER: how engines run the image. Durations are nanoseconds.
image_configuration() {
    local created second=1000000000
    created=$(date -u -d "@$SOURCE_DATE_EPOCH" +%FT%TZ)
    cat <<JSON
{
  "created": "$created", $2,
  "config": {
    "User": "$image_user:$image_user",
    "Entrypoint": ["/usr/bin/magpie"],
    "Cmd": ["serve"],
    "Env": ["PATH=/usr/bin", "MAGPIE_DATA=/var/lib/magpie", "MAGPIE_LISTEN=:8080"],
    "WorkingDir": "/",
    "ExposedPorts": {"8080/tcp": {}, "8080/udp": {}},
    "Volumes": {"/var/lib/magpie": {}},
    "StopSignal": "SIGTERM",
    "Healthcheck": {
      "Test": ["CMD", "/usr/bin/magpie", "health"],
      "Interval": $((15 * second)), "Timeout": $((10 * second)), "StartPeriod": $((300 * second)),
      "Retries": 3
    },
    "Labels": {"org.opencontainers.image.title": "Magpie", "org.opencontainers.image.version": "$1"}
  },
  "rootfs": {"type": "layers", "diff_ids": ["sha256:$(digest "$3")"]},
  "history": [{"created": "$created", "created_by": "Tools/package"}]
}
JSON
}

# make_image PROGRAM LICENCES ARCHIVE: writes the image, and the compose files beside it. PROGRAM has
# the static standard library. All times in the image are SOURCE_DATE_EPOCH.
make_image() (
    shopt -s inherit_errexit
    export LC_ALL=C
    umask 022
    work=$(mktemp -d)
    trap 'rm -rf "$work"' EXIT
    version=$("$1" --version)
    name=localhost/magpie:$version
    # Debian and the format have the same names for amd64 and arm64, on which Swift runs.
    platform="\"os\": \"linux\", \"architecture\": \"$(dpkg --print-architecture)\""

    fill_root "$work/root" "$1" "$2"
    ls "$work/root" | steady_tar "$work/root" 0 --anchored "${image_volumes[@]/#/--exclude=}" \
        -cf "$work/layer" -T -
    steady_tar "$work/root" "$image_user" --group=0 -rf "$work/layer" "${image_volumes[@]}"
    gzip -nk "$work/layer"
    image_configuration "$version" "$platform" "$work/layer" >"$work/configuration"

    layout=$work/layout
    layer=$(add_blob "$layout" "$work/layer.gz" layer.v1.tar+gzip)
    configuration=$(add_blob "$layout" "$work/configuration" config.v1+json)
    cat >"$work/manifest" <<JSON
{"schemaVersion": 2, "mediaType": "application/vnd.oci.image.manifest.v1+json",
 "config": {$configuration}, "layers": [{$layer}]}
JSON
    manifest=$(add_blob "$layout" "$work/manifest" manifest.v1+json)
    # Podman and containerd take the image's name from the first annotation.
    cat >"$layout/index.json" <<JSON
{"schemaVersion": 2, "mediaType": "application/vnd.oci.image.index.v1+json",
 "manifests": [{$manifest, "platform": {$platform},
  "annotations": {"io.containerd.image.name": "$name", "org.opencontainers.image.ref.name": "$version"}}]}
JSON
    echo '{"imageLayoutVersion": "1.0.0"}' >"$layout/oci-layout"
    # Without containerd's image store, "docker load" reads only this file.
    cat >"$layout/manifest.json" <<JSON
[{"Config": "blobs/sha256/$(digest "$work/configuration")", "RepoTags": ["$name"],
  "Layers": ["blobs/sha256/$(digest "$work/layer.gz")"]}]
JSON
    steady_tar "$layout" 0 --mode=a-s,u=rwX,go=rX -c blobs index.json manifest.json oci-layout >"$3"

    for file in compose.yaml compose-cluster.yaml; do
        sed "s|localhost/magpie:VERSION|$name|" "$root/Tools/packaging/$file" >"$(dirname "$3")/$file"
    done
)

# web-client.sh OUTPUT FOLDER PATH... — writes the web client's files into Swift source, for
# Tools/EmbedWebClient. OUTPUT is an absolute path. docs/develop/web-client.md describes the result.
set -eu
export LC_ALL=C
output=$1 served=$1.files
cd "$2"
shift 2

fail() { echo "error: $1" >&2 && exit 1; }

command -v esbuild >/dev/null ||
    fail "building the web client needs esbuild; install it with: sudo apt-get install esbuild"

trap 'rm -rf "$served" "$output.new"' EXIT
mkdir -p "$served"
scripts='' workers='' sheets='' others=''
for path; do
    case $path in
    *[!A-Za-z0-9._/@-]*) fail "$PWD/$path: a URL would have to escape this name" ;;
    package.json) ;; # It tells the tests' Node.js that the scripts are modules.
    background/*.js) ;; # It is served as a part of the workers.
    worker.js | *-worker.js) workers="$workers $path" ;;
    *.js) scripts="$scripts $path" ;;
    */*.css) ;; # It is served as a part of the style sheet that imports it.
    *.css) sheets="$sheets $path" ;;
    *) others="$others $path" ;;
    esac
done

# An empty configuration keeps esbuild from reading one in a folder above the checkout.
echo '{}' >"$served/.tsconfig"
minify() {
    esbuild --minify-whitespace --minify-identifiers --charset=utf8 --log-level=warning \
        --tsconfig="$served/.tsconfig" --outbase=. "$@"
}
# This bundle is not served. Making it proves that every imported file and name exists.
minify $scripts --bundle --splitting --format=esm --external:./files.js --outdir="$served/.check"
minify $scripts --outdir="$served"
for path in $workers; do
    # Only worker.js is a classic script, which is not strict by itself as a module is.
    [ "$path" = worker.js ] && format=iife || format=esm
    minify "$path" --bundle --format=$format --banner:js='"use strict";' --external:./files.js \
        --outdir="$served"
done
minify $sheets --bundle --outdir="$served"
cp --parents $others "$served"

# Compressing here spares the server that work at each start. The data stands in a getter's body,
# which is no part of the module's interface, so a change recompiles no other target.
cd "$served"
{
    echo 'extension EmbeddedFile {'
    echo '    static var encoded: [(path: String, plain: String, gzip: String)] {['
    for path in $scripts $workers $sheets $others; do
        gzip -9nc "$path" >.gzip
        printf '        ("%s", "%s", "%s"),\n' "$path" "$(base64 -w0 "$path")" "$(base64 -w0 .gzip)"
    done
    echo '    ]}'
    echo '}'
} >"$output.new"
mv "$output.new" "$output"

# embed.sh OUTPUT FOLDER PATH... — writes files into Swift source, for Tools/EmbedWebClient.
set -eu
output=$1 folder=$2
shift 2

# Comments and indentation are a sixth of what a browser would load. Scripts keep their lines' numbers.
served() {
    case $1 in
    *.js) sed -E 's/^ +//; s#^//.*##; s#([;,{)]) // .*#\1#' "$1" ;;
    *.css) sed -E 's/^ +//; s# */\*[^*]*\*/##g; s/([:;,{]) /\1/g; s/;\}/}/g; s/ \{/{/g' "$1" | tr -d '\n' ;;
    *.html) sed -E 's/^ +//; /^<!--.*-->$/d' "$1" ;;
    *.json) sed -E 's/^ +("[^"]*":) /\1/' "$1" | tr -d '\n' ;;
    *) cat "$1" ;;
    esac
}

{
    echo 'extension WebClient {'
    echo '    static let encoded: [(path: String, base64: String)] = ['
    for path; do
        case $path in
        *[!A-Za-z0-9._/@-]*) echo "error: $folder/$path: a URL would have to escape this name" >&2 && exit 1 ;;
        esac
        printf '        ("%s", "' "$path"
        served "$folder/$path" | base64 -w0
        echo '"),'
    done
    echo '    ]'
    echo '}'
} >"$output.new"
mv "$output.new" "$output"

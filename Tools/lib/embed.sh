# embed.sh OUTPUT FOLDER PATH... — writes files into Swift source, for Tools/EmbedWebClient.
set -eu
output=$1 folder=$2
shift 2
{
    echo 'extension WebClient {'
    echo '    static let encoded: [(path: String, base64: String)] = ['
    for path; do
        case $path in
        *[!A-Za-z0-9._/@-]*) echo "error: $folder/$path: a URL would have to escape this name" >&2 && exit 1 ;;
        esac
        printf '        ("%s", "' "$path"
        base64 -w0 "$folder/$path"
        echo '"),'
    done
    echo '    ]'
    echo '}'
} >"$output.new"
mv "$output.new" "$output"

# embed.sh OUTPUT FOLDER PATH... — writes files into Swift source, for Tools/EmbedWebClient.
#
# Comments and spaces would be a fifth of what a browser loads, so they are left out. Each language
# has a scanner that copies strings byte for byte. Where a scanner cannot be sure what is a string,
# it stops the build and names the file and the line. Only sh, sed, awk and gzip are needed.
#
# Each file is also embedded compressed, which spares a server that work at each start.
#
# If the folder has a joined.js, the modules that it imports, directly or not, are served inside it.
# A joined.js one folder down takes those of its own folder that are left.
set -eu
export LC_ALL=C
output=$1 folder=$2
shift 2

# Each scanner takes tokens from `rest`, the part of the line that it has not read yet.
scanner=$(
    cat <<'AWK'
function take(pattern) {
    if (!match(rest, pattern)) return 0
    token = substr(rest, 1, RLENGTH)
    rest = substr(rest, RLENGTH + 1)
    return 1
}
function refuse(reason) {
    print FILENAME ":" FNR ": error: " reason >"/dev/stderr"
    exit refused = 1
}
BEGIN { STRING = "^(\"([^\"\\\\]|\\\\.)*\"|'([^'\\\\]|\\\\.)*')" }
{ rest = $0 }
AWK
)

# A script keeps a line break only where it may stand for a semicolon, or in a template.
script=$(
    cat <<'AWK'
BEGIN {
    WORD = "[A-Za-z0-9_$#]"
    REGEX = "^/([^[/\\\\]|\\\\.|\\[([^]\\\\]|\\\\.)*\\])+/"
    KEYWORD = "^(case|default|delete|do|else|extends|in|instanceof|new|return|throw|typeof|void)$"
    slash = "regex" # what a slash would begin here: "regex", "division" or "either"
}
# A space stays only where two tokens could grow into one without it.
function gap(    pair, may_end) {
    if (last == "") return ""
    may_end = last !~ /^[[({,;:?=>&|]$/ && !ends_block && !(last == ")" && slash == "regex")
    if (broken && may_end && token rest !~ /^([])},;:?]|[.][^0-9])/) return "\n"
    pair = substr(last, length(last)) substr(token, 1, 1)
    if (!(spaced || broken) || pair ~ /[][(){},;:"'`]|[=>&|?]!/) return ""
    return pair ~ "[./\200-\377]" || gsub(WORD, "", pair) != 1 ? " " : ""
}
# A comma or a semicolon after a value waits for the next token: a closing bracket needs neither.
function put(slash_after) {
    if (is_joined) relocate()
    if (token != "}" && !(held == "," && token ~ /^[])]$/)) printf "%s", held
    held = token ~ /^[,;]$/ && (slash == "division" || last == "}") ? token : ""
    printf "%s%s", gap(), held == "" ? token : ""
    is_property = last == "."
    last = token
    slash = slash_after
    spaced = broken = ends_block = 0
}
function word() {
    # The body of a function or a class that is a value may end a statement without a semicolon.
    if (token ~ /^(class|function)$/ && last !~ /^(;|}|export)?$/) is_value[depth + 0] = 1
    if (last == ".") put("division")
    else if (token ~ /^(await|break|continue|debugger|of|yield)$/) put("either")
    else put(token ~ KEYWORD ? "regex" : "division")
}
# Each open bracket remembers what follows its end: a template's text, or a meaning of the slash.
function open_bracket() {
    is_block[depth + 1] = token == "{" && last == ")" && !is_value[depth + 0]
    if (token == "{") is_value[depth + 0] = 0
    if (token == "{") opened[++depth] = "either"
    else if (token == "[" || is_property) opened[++depth] = "division"
    else if (last ~ /^(for|if|while|with)$/) opened[++depth] = "regex"
    else opened[++depth] = last == "await" ? "either" : "division"
    put("regex")
}
function close_bracket() {
    if (!depth) refuse("this bracket closes nothing")
    in_template = opened[depth] == "template"
    put(opened[depth])
    ends_block = is_block[depth--] && !in_template
}
function template_text() {
    take("^([^`$\\\\]|\\\\.|\\\\$)*")
    printf "%s", token
    if (take("^[$][{]")) { opened[++depth] = "template"; in_template = 0; put("regex") }
    else if (take("^`")) { in_template = 0; put("division") }
    else if (take("^[$]")) printf "%s", token
}
function regex_or_division() {
    if (slash == "either" || (slash == "division" && broken))
        refuse("this slash may divide or begin a regular expression; add parentheses")
    if (slash == "division") { take("^/"); put("regex") }
    else if (take(REGEX)) put("division")
    else refuse("this regular expression does not end on its line")
}
{
    while (rest != "") {
        if (in_template) template_text()
        else if (in_comment) { in_comment = !take("^([^*]|[*]+[^*/])*[*]+/"); if (in_comment) break }
        else if (take("^([ \t\r]+|//.*)")) spaced = 1
        else if (take("^/[*]")) in_comment = spaced = 1
        else if (take("^" WORD "+")) word()
        else if (take(STRING)) put("division")
        else if (take("^`")) { put(""); in_template = 1 }
        else if (take("^[[({]")) open_bracket()
        else if (take("^[])}]")) close_bracket()
        else if (rest ~ /^\//) regex_or_division()
        else if (rest ~ /^["']/) refuse("this string does not end on its line; use a template")
        else if (take("^[.][.][.]")) put("regex")
        else if (take("^([.]|[+][+]|--)")) put("either")
        else if (take("^[-+*%&|^~!?:;,<>=]")) put("regex")
        else if (take("^[\200-\377]+" WORD "*")) put("either")
        else refuse("this character has no meaning outside a string")
    }
    if (in_template) print ""
    else broken = 1
}
END {
    printf "%s", held
    if (!refused && (depth || in_template || in_comment))
        refuse("the file ends inside a bracket, a template or a comment")
}
AWK
)

# The path in the folder that an import in the module `from` names.
paths=$(
    cat <<'AWK'
function resolve(from, path) {
    sub(/[^\/]*$/, "", from)
    while (sub(/^[.]\//, "", path) || (from != "" && sub(/^[.][.]\//, "", path) &&
        sub(/[^\/]*\/$/, "", from)));
    return from path
}
AWK
)

# Lists what the joined.js in `home` imports from there, each module after those that it imports itself.
members=$(
    cat <<'AWK'
function visit(module,    file, line, status, count, imported, i) {
    if (seen[module]++ || substr(module, 1, length(home)) != home) return
    file = ENVIRON["folder"] "/" module
    while ((status = (getline line <file)) > 0)
        if (line ~ /^(import|[}] from) / && match(line, /"[.][^"]*";/))
            imported[++count] = resolve(module, substr(line, RSTART + 1, RLENGTH - 3))
    close(file)
    for (i = 1; i <= count; i++) visit(imported[i])
    if (!status && module != home "joined.js") print module
}
BEGIN {
    while ((getline <ENVIRON["exports"]) > 0) seen[$1] = 1
    visit(home "joined.js")
}
AWK
)

# Runs before `script`. A joined module becomes a function that returns its exports, and every
# import from it becomes a call of `$joined`, which runs that function once. The file `exports`
# has a line for each module that is joined so far: its path, its joined.js, then its names.
joining=$(
    cat <<'AWK'
BEGIN {
    while ((getline line <ENVIRON["exports"]) > 0) {
        split(line, fields, " ")
        file_of[fields[1]] = fields[2]
        exports_of[fields[1]] = "," fields[3] ","
    }
    close(ENVIRON["exports"])
    is_joined = joined_into != ""
    root = is_joined ? joined_into : module
    gsub(/[^\/]+\//, "../", root)
    sub(/[^\/]*$/, "", root)
    if (root == "") root = "./"
}
# A browser would refuse a name that is not exported, where a call would give `undefined`.
function check_names(list, path,    count, names, i) {
    gsub(/[{} ]|:[^,]*/, "", list)
    count = split(list, names, ",")
    for (i = 1; i <= count; i++)
        if (names[i] != "" && !index(exports_of[path], "," names[i] ","))
            refuse(path " has no line that begins to export " names[i])
}
function rewrite_import(    path, names, after) {
    match(rest, /"[^"]*";/)
    path = resolve(module, substr(rest, RSTART + 1, RLENGTH - 3))
    names = substr(rest, 8, RSTART - 8)
    after = substr(rest, RSTART + RLENGTH)
    if (!(path in exports_of)) {
        if (is_joined)
            refuse(path " is missing, lies in another folder, or imports this module in a circle")
        return
    }
    if (is_joined && file_of[path] != joined_into && file_of[path] != "joined.js")
        refuse(path " is a part of " file_of[path] "; use import()")
    sub(/ from $/, " =", names)
    if (!sub(/^[*] as /, "", names)) {
        gsub(/ as /, ":", names)
        check_names(substr(names, 1, length(names) - 1), path)
    }
    rest = (names == "" ? "" : "const " names) "$joined(\"" path "\");" after
    if (is_joined || is_imported[file_of[path]]++) return
    rest = "import " (has_import++ ? "" : "{ $joined } from ") "\"" root file_of[path] "\";" rest
}
# The value of a variable is handed out once, so only constants can be exported.
function rewrite_export() {
    if (!take("^export (const|class|(async )?function[*]?) [A-Za-z0-9_$]+")) return
    rest = substr(token, 8) rest
    sub(/.* /, "", token)
    exported = exported (exported == "" ? "" : ",") token
}
# Sees each token of a joined module, whose import() now starts from its joined.js.
function relocate() {
    if (awaits_path && token != "(") {
        if (token !~ /^"[.]/) refuse("a joined module must name what it imports in a plain string")
        token = "\"" root resolve(module, substr(token, 2))
        awaits_path = 0
    } else if (token ~ /^(import|export)$/ && last != "." && rest !~ /^:/) {
        awaits_path = token == "import" && rest ~ /^[(]/
        if (!awaits_path) refuse("a joined module may import only names or `* as`, and export " \
            "only by a line that begins with `export const`, `class` or `function`")
    }
}
statement != "" || (!depth && !in_template && !in_comment && /^import [{*"]/) {
    if (rest !~ /"[^"]*";/) { sub(/\/\/.*/, "", rest); statement = statement rest " "; next }
    rest = statement rest
    statement = ""
    rewrite_import()
}
is_joined && !depth && !in_template && !in_comment { rewrite_export() }
END {
    if (!refused && statement != "") refuse("an import must end with its path and a semicolon")
    if (!refused && is_joined) print module, joined_into, exported >>ENVIRON["exports"]
}
AWK
)

# A line `@import "PATH";` is replaced by that file of the folder, so there is one request.
style=$(
    cat <<'AWK'
function put() {
    if (last == ";" && token != "}") printf ";"
    if (spaced && last !~ /^[{};:,>(]?$/ && token !~ /^[{};,>)]$/) printf " "
    if (token != ";") printf "%s", token
    last = token
    spaced = 0
}
{
    spaced = 1
    while (rest != "") {
        if (in_comment) { in_comment = !take("^([^*]|[*]+[^*/])*[*]+/"); if (in_comment) break }
        else if (take("^[ \t\r]+")) spaced = 1
        else if (take("^/[*]")) {
            if (!spaced) refuse("a comment needs a space before it")
            in_comment = 1
        }
        else if (take(STRING)) put()
        else if (rest ~ /^["']/) refuse("this string does not end on its line")
        else if (rest ~ /^\\/) refuse("an escape may stand only in a string")
        else if (tolower(rest) ~ /^@import/) refuse("only a file at the top may import, by a line")
        else if (tolower(rest) ~ /^url\(/ && rest !~ /^....["']/) {
            if (!take("^....[^()\"'\\\\]*[)]")) refuse("this address needs quotes")
            put()
        }
        else if (take("^0[.][0-9]+")) { if (spaced) token = substr(token, 2); put() }
        else if (take("^([A-Za-z0-9_-]+|.)")) put()
    }
}
END {
    if (!refused && in_comment) refuse("the file ends inside a comment")
    if (last == ";") printf ";"
}
AWK
)

# Indentation is no part of a text or an attribute as long as each line is made of whole tags.
page=$(
    cat <<'AWK'
BEGIN {
    NAME = "[A-Za-z][A-Za-z0-9:-]*"
    TAG = "^<[!/]?" NAME "( +" NAME "(=\"[^\"]*\"|='[^']*')?)* */?>"
    VERBATIM = "^(iframe|listing|noembed|noframes|plaintext|pre|script|style|textarea|title|xmp)$"
}
{
    line = ""
    take("^[ \t]*")
    if (rest ~ /^[^<]/) refuse("a line must begin with a tag")
    while (rest != "") {
        if (take("^<!-- ([^-]|-[^-])*-->")) continue
        if (!take("^[^<]+") && !take(TAG))
            refuse("a tag or a comment must end on its line, and values need quotes")
        line = line token
        name = tolower(token)
        if (!sub(/^</, "", name) || !sub(/[ \/>].*/, "", name) || name !~ VERBATIM) continue
        end = index(tolower(rest), "</" name ">")
        if (!end) refuse("<" name "> must end on its line")
        line = line substr(rest, 1, end - 1)
        rest = substr(rest, end)
    }
    if (line != "") print line
}
AWK
)

scan() { awk "$scanner
$1" "$2"; }

# scan_script PATH JOINED_INTO
scan_script() { awk -v module="$1" -v joined_into="$2" "$scanner
$paths
$joining
$script" "$folder/$1"; }

names_of() { sed -n "\\|^$1 |{s/.* /{/;s/$/}/;p;}" "$exports"; }

file_of() { awk -v module="$1" '$1 == module { print $2 }' "$exports"; }

# join_modules JOINED_INTO
join_modules() {
    if [ "$1" = joined.js ]; then
        printf '%s' 'const $made={};'
        printf '%s' 'export const $modules={},$joined=(path)=>$made[path]??=$modules[path]();'
    else
        printf '%s' 'import{$joined,$modules}from"../joined.js";export{$joined};'
    fi
    printf '%s' 'Object.assign($modules,{'
    for module in $(awk -v home="${1%joined.js}" "$paths
$members"); do
        printf '\n"%s":()=>{' "$module"
        scan_script "$module" "$1"
        printf ';return%s},' "$(names_of "$module")"
    done
    printf '});'
}

# A joined module keeps its address, for import(). The file there only passes its names on.
served_script() {
    names=$(names_of "$1")
    if [ -f "$output.parts/$1" ]; then
        cat "$output.parts/$1"
    elif [ -n "$names" ]; then
        root=$(echo "./$1" | sed -E 's|[^/]*$||; s|/[^/]+|/..|g')
        printf 'import{$joined}from"%s";' "$root$(file_of "$1")"
        printf 'export const%s=$joined("%s");' "$names" "$1"
    else
        scan_script "$1" ""
    fi
}

served() {
    case $1 in
    *.js) served_script "${1#"$folder"/}" ;;
    *.css)
        import='^@import "([^"]*)";$'
        for part in $(sed -En "s/$import/\1/p" "$1"); do scan "$style" "$folder/$part"; done
        scan "/$import/ { next } $style" "$1"
        ;;
    *.html) scan "$page" "$1" ;;
    # No string of JSON spans lines, so each line begins outside of one.
    *.json) sed -E 's/^ +//; s/^("([^"\\]|\\.)*":) /\1/' "$1" | tr -d '\n' ;;
    *) cat "$1" ;;
    esac
}

export folder exports="$output.exports"
trap 'rm -rf "$output.new" "$output.file" "$output.file.gz" "$output.parts" "$exports"' EXIT
: >"$exports"
for joined in joined.js $(printf '%s\n' "$@" | sed -n '\|^[^/]*/joined[.]js$|p'); do
    mkdir -p "$output.parts/${joined%joined.js}"
    join_modules "$joined" >"$output.parts/$joined"
done
{
    echo 'extension EmbeddedFile {'
    echo '    static let encoded: [(path: String, plain: String, gzip: String)] = ['
    for path; do
        case $path in
        *[!A-Za-z0-9._/@-]*)
            echo "error: $folder/$path: a URL would have to escape this name" >&2
            exit 1
            ;;
        */*.css) continue ;; # It is served as a part of the style sheet that imports it.
        esac
        served "$folder/$path" >"$output.file"
        gzip -9n <"$output.file" >"$output.file.gz"
        printf '        ("%s", "%s", "%s"),\n' "$path" "$(base64 -w0 "$output.file")" \
            "$(base64 -w0 "$output.file.gz")"
    done
    echo '    ]'
    echo '}'
} >"$output.new"
mv "$output.new" "$output"

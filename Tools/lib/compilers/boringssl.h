// These headers are precompiled for BoringSSL: see the script clang in Tools/lib/compilers.
// BoringSSL's own headers must stay out: a precompiled header drops the pragmas that give its
// symbols their prefix.
#include <algorithm>
#include <atomic>
#include <memory>
#include <optional>
#include <string_view>
#include <type_traits>
#include <utility>

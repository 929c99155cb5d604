// These headers are precompiled for BoringSSL: see the script clang in Tools/lib/compilers.
#include <algorithm>
#include <atomic>
#include <memory>
#include <optional>
#include <string_view>
#include <type_traits>
#include <utility>

#include <CNIOBoringSSL_x509.h>

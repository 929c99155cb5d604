"""Starting Debian's Chromium, without a window."""

import os

from playwright.sync_api import Browser, BrowserType

PROGRAM = "/usr/bin/chromium"
# Chromium takes only the last list of features, so this one repeats those that Playwright needs.
DISABLED_FEATURES = (
    "AimEnabled",
    "AvoidCorsURLLoaderRestartOnRedirect",
    "AvoidUnnecessaryBeforeUnloadCheckSync",
    "DestroyProfileOnBrowserClose",
    "HttpsFirstBalancedModeAutoEnable",
    "HttpsUpgrades",
    "LensOverlay",
    "MediaRouter",
    "NetworkTimeServiceQuerying",
    "OptimizationHints",
    "PaintHolding",
    "PreconnectToSearch",
    "SuppressFullscreenFromUnfocusedView",
    "ThirdPartyStoragePartitioning",
    # The hidden pages of the address bar take two thirds of the processor time of a new context.
    "WebUIOmniboxAimPopup",
    "WebUIOmniboxPopup",
)


def launch(
    chromium: BrowserType, *options: str, program: str = PROGRAM, **variables: str
) -> Browser:
    """A browser with further options, and further variables in its environment."""
    return chromium.launch(
        executable_path=program,
        args=["--no-sandbox", f"--disable-features={','.join(DISABLED_FEATURES)}", *options],
        env={**os.environ, **variables},
    )

// Why a call has failed or ended, and what helps. calls/call.js lists the reasons.
import { attempt, tell, toast } from "../../parts/dialog.js";
import { t } from "../../parts/words.js";

const REMEDIES = {
  insecure: t("callInsecure"),
  unsupported: t("callUnsupported"),
  microphoneDenied: t("callMicrophoneDenied"),
  cameraDenied: t("callCameraDenied"),
  noMicrophone: t("callNoMicrophone"),
  microphoneBusy: t("callMicrophoneBusy"),
  noCamera: t("callNoCamera"),
  cameraBusy: t("callCameraBusy"),
  offline: t("callOffline"),
  full: t("callFull"),
  refused: t("callRefused"),
  busy: t("callBusy"),
  ended: t("callIsOver"),
  noPath: t("callNoPath"),
  noReply: t("callNoReply"),
};
// These ends are no failures.
const NOTES = { ended: t("callEnded"), declined: t("callDeclined"), unanswered: t("noAnswer") };

// As `attempt`, for what may fail for one of those reasons.
export const attemptInCall = (run) =>
  attempt(async () => {
    try {
      await run();
    } catch (problem) {
      if (!Object.hasOwn(REMEDIES, problem.reason)) throw problem;
      tell(t("thatDidNotWork"), REMEDIES[problem.reason]);
    }
  });

export function tellEnd({ reason, rings }) {
  if (reason === "unanswered" && !rings) toast(t("nobodyJoined"), "hang-up");
  else if (NOTES[reason]) toast(NOTES[reason], "hang-up");
  else if (REMEDIES[reason]) tell(t("callEnded"), REMEDIES[reason]);
}

// The choice of microphone, camera and speaker during a call.
import { choice } from "../../parts/controls.js";
import { ask } from "../../parts/dialog.js";
import { t } from "../../parts/words.js";
import { attemptInCall } from "./reasons.js";

export async function chooseDevices(call, stage) {
  const devices = await navigator.mediaDevices.enumerateDevices();
  const inUse = (kind) =>
    call.local.stream
      ?.getTracks()
      .find((track) => track.kind === kind)
      ?.getSettings().deviceId;
  // A browser names no devices of a kind that the page has not been allowed to use yet.
  function field(label, kind, chosen, use = (id) => call.useDevice(kind, id)) {
    const options = devices
      .filter((one) => one.kind === kind && one.deviceId)
      .map((one, index) => [one.deviceId, one.label || `${label} ${index + 1}`]);
    const node = choice(label, options, chosen);
    node.onchange = () => attemptInCall(() => use(node.control.value));
    return options.length > 0 && node;
  }
  ask(t("devices"), [
    field(t("microphone"), "audioinput", inUse("audio")),
    field(t("camera"), "videoinput", inUse("video")),
    "setSinkId" in HTMLMediaElement.prototype &&
      field(t("speaker"), "audiooutput", stage.speaker, (id) => stage.useSpeaker(id)),
  ]);
}

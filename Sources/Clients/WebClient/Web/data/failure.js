// Tells the failures that a correct program meets from mistakes in the program.
//
// Every catch throws its error again or hands it to `ignoreExpected`, directly or through
// `messageOf`. Tools/lint checks that.

// These names mean that the browser or the user has declined. Other DOMExceptions, as
// InvalidStateError, mostly follow from a wrong call, so a caller that expects one must name it.
const DECLINED =
  /^(Abort|NotAllowed|NotReadable|NotSupported|QuotaExceeded|Security|Unknown)Error$/;

// An expected failure: no connection, a refusal by the server, or wrong input. Its message is
// written for users.
export class Failure extends Error {}

// fetch reports a broken connection with a TypeError, just as a mistake in the code would. So the
// difference is made at the call, with `fetch(…).catch(markExpected)`.
export function markExpected(cause) {
  throw new Failure(cause.message, { cause });
}

// A file that a module needs could not be loaded.
export class CodeMissing extends Failure {}

// Browsers tell only by the message that import() could not load a module.
export const isCodeMissing = (error) =>
  error instanceof CodeMissing ||
  (error instanceof TypeError && /dynamically imported|importing a module/i.test(error.message));

// Drops an expected failure, and reports anything else as an uncaught error. Either way the caller
// goes on, so a mistake leaves no flag set and no queue stuck. `names` are further DOMExceptions
// that the caller expects. It returns nothing, so `?? fallback` can follow.
export function ignoreExpected(error, ...names) {
  const isDeclined =
    error instanceof DOMException && (DECLINED.test(error.name) || names.includes(error.name));
  if (!(error instanceof Failure || isDeclined || isCodeMissing(error))) reportError(error);
}

// The words to show for an error. An unexpected one is also reported.
export function messageOf(error) {
  ignoreExpected(error);
  return error.message;
}

// The service worker of a device that uses encryption: worker.js, and the code that decrypts a push.
// The build bundles it into a module, as which browsers have registered it. Firefox runs no module
// as a worker before version 147. The file lies here because a worker serves only its own folder.
import "./files.js";
import "./worker.js";
import { decryptedBody, decryptedTitle } from "./encryption/push.js";

self.decryptedBody = decryptedBody;
self.decryptedTitle = decryptedTitle;

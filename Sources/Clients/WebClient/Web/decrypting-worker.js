// The service worker of a device that uses encryption: worker.js as a module, so that it can share
// the page's code. A worker can import nothing later, and Firefox runs no module as one before
// version 147. The file lies here because a service worker serves only its own folder.
import "./files.js";
import "./background/copy.js";
import "./background/errand.js";
import "./background/line.js";
import "./background/news.js";
import "./background/sender.js";
import "./background/shelf.js";
import "./worker.js";
import { decryptedBody } from "./encryption/push.js";

self.decryptedBody = decryptedBody;

// The build joins these like ../joined.js. A page that uses encryption needs them before it
// connects.
import "./encryption.js";
import "./screens/screens.js";

// The build replaces this file with the modules that it imports, directly or not. As one file they
// compress a quarter better, and a browser asks once instead of sixty times. Each keeps its own
// scope, and runs when it is first imported, so a worker can use one without starting the page.
import "./app.js";

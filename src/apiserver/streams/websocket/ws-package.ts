/** To be imported dynamically: a voter needs the package only once a client opens a WebSocket. */
// biome-ignore lint/performance/noBarrelFile: a package that is imported dynamically has no named exports in the bundle.
export { createWebSocketStream, WebSocketServer } from "ws";

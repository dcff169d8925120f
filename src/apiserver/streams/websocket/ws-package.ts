/** To be imported dynamically: a voter needs the package only once a client opens a WebSocket. */
export { createWebSocketStream, WebSocketServer } from "ws";

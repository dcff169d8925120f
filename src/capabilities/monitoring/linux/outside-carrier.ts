/** Carries alerts and topics to servers that an administrator has named, over HTTP and MQTT. */
import { request as httpRequest, type IncomingMessage } from "node:http";
import { request as httpsRequest } from "node:https";
import { untilAborted } from "#lib/until-aborted.ts";
import { toConnectionError, toSocketOptions } from "#platform/host/network/connect-options.ts";
import { basicAuthorization } from "#platform/http/http-exchange.ts";
import { createProxyAgent, findLoginError, toProxyError } from "#platform/http/proxy-agent.ts";
import type { Carrier, Destination, WebAnswer, WebRequest } from "../leader/ports.ts";
import { connectBroker } from "./broker-session.ts";

const bodyLengthMax = 4_096;

export const outsideCarrier: Carrier = { request: sendHttpRequest, connect: connectBroker };

function sendHttpRequest(
  destination: Destination,
  { method, headers, body }: WebRequest,
  signal: AbortSignal,
): Promise<WebAnswer> {
  const { isSecure, ...place } = toSocketOptions(destination);
  const url = new URL(destination.url);
  const { host, pathname, search } = url;
  // Only a Service of the fleet has an address of its own.
  const agent = destination.address === undefined ? createProxyAgent(url) : undefined;
  const answer = new Promise<WebAnswer>((resolve, reject) => {
    const sent = (isSecure ? httpsRequest : httpRequest)({
      ...place,
      method,
      signal,
      path: pathname + search,
      agent: agent ?? false,
      headers: { host, "user-agent": "bramble", ...headers, ...buildAuthorizationHeader(destination) },
    });
    // A "101 Switching Protocols" response triggers neither the response event nor the error event.
    sent.on("error", reject).once("close", () => reject(new Error("it has closed the connection")));
    sent.once("response", (response) => {
      const refusal = findLoginError(agent, response.statusCode);
      if (refusal !== undefined) reject(refusal);
      resolve(readAnswer(response).finally(() => sent.destroy()));
    });
    sent.end(body);
  });
  return (agent === undefined ? answer : untilAborted(answer, signal)).catch((thrown: unknown) => {
    throw toConnectionError(destination, toProxyError(agent, thrown) ?? thrown);
  });
}

async function readAnswer(response: IncomingMessage): Promise<WebAnswer> {
  const { statusCode: status = 0, headers } = response;
  const isUsedUp = headers["x-ratelimit-remaining"] === "0";
  return {
    status,
    location: headers.location,
    retryAfter: headers["retry-after"],
    resetAfter: isUsedUp ? headers["x-ratelimit-reset-after"]?.toString() : undefined,
    body: await readBody(response),
  };
}

async function readBody(response: IncomingMessage): Promise<string> {
  let body = "";
  try {
    for await (const chunk of response.setEncoding("utf8")) {
      body += chunk;
      if (body.length >= bodyLengthMax) break;
    }
  } catch {
    // The status counts even if the body breaks off.
  }
  return body.slice(0, bodyLengthMax);
}

function buildAuthorizationHeader({ token, username, password = "" }: Destination): Record<string, string> {
  if (token !== undefined) return { authorization: `Bearer ${token}` };
  return username === undefined ? {} : { authorization: basicAuthorization(username, password) };
}

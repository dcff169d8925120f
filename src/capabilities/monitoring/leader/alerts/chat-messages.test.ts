/** Discord, Slack and Telegram as receivers. The server on loopback answers as their documentation describes. */
import { describe, expect, it } from "vitest";
import { crash, offline, openAlertBench } from "#test/support/capabilities/monitoring/leader/alerts/alert-bench.ts";
import { testAnnotation } from "../../contract/receiver-types.ts";

const secret = "s3cr3t-T0KEN";
const link = "https://192.168.1.11:6443/dashboard/#/boards/shed";
const paths = { discord: `/api/webhooks/1/${secret}?thread_id=2`, slack: `/services/T1/B1/${secret}`, telegram: "" };
type Chat = keyof typeof paths;

async function openChat(type: Chat) {
  const bench = await openAlertBench({
    type,
    secretName: "chat",
    logLines: true,
    ...(type === "telegram" && { chat: "-100" }),
  });
  await bench.fleet.send("POST", "/api/v1/namespaces/kube-system/secrets", {
    metadata: { name: "chat" },
    stringData: { url: bench.origin + paths[type], ...(type === "telegram" && { token: `123456:${secret}\r\n` }) },
  });
  return bench;
}

describe("text with markup and mentions", () => {
  const sendHostileAlert = async (type: Chat) => {
    const { set, pass, heard } = await openChat(type);
    const title = "@everyone <!channel> <@1> *a* & [b](http://c)";
    set(["node.shed.x", { title, node: "shed", advice: "# ```web@sha256 :x:" }]);
    await pass(15, 15);
    const [{ url = "", headers = {}, body = "" } = {}] = heard;
    expect(headers).not.toHaveProperty("authorization");
    return [url, JSON.parse(body.replace(/\d\d:\d\d UTC/, "TIME"))];
  };

  it("stays text in Discord", async () => {
    const heading = String.raw`\<!channel> \<@${"\u200b"}1> \*a\* & \[b](http\://c)`;
    expect(await sendHostileAlert("discord")).toEqual([
      `${paths.discord}&wait=true`,
      {
        content: `**⚠️ home: @\u200beveryone ${heading}**\nOn shed since TIME.\n\\# \\\`\\\`\\\`web@sha256 \\:x:\n<${link}>`,
        allowed_mentions: { parse: [] },
        flags: 4,
      },
    ]);
  });

  it("stays text in Slack", async () => {
    const heading = "⚠️ home: @\u200beveryone &lt;!channel&gt; &lt;@\u200b1&gt; *a* &amp; [b](http://c)";
    const text = `${heading}\nOn shed since TIME.\n# \`\`\`web@sha256 :x:\n${link}`;
    expect(await sendHostileAlert("slack")).toEqual([
      paths.slack,
      { text, mrkdwn: false, unfurl_links: false, unfurl_media: false },
    ]);
  });

  it("stays text in Telegram", async () => {
    const heading = "⚠️ home: @\u200beveryone <!channel> <@\u200b1> *a* & [b](http://c)";
    expect(await sendHostileAlert("telegram")).toEqual([
      `/bot123456:${secret}/sendMessage`,
      {
        chat_id: "-100",
        text: `${heading}\nOn shed since TIME.\n# \`\`\`web@sha256 :x:\n${link}`,
        entities: [{ type: "bold", offset: 0, length: heading.length }],
        link_preview_options: { is_disabled: true },
      },
    ]);
  });
});

it.each<[Chat, number]>([
  ["discord", 2_000],
  ["slack", 4_000],
  ["telegram", 4_096],
])("a message for %s has at most %i characters after escaping, and keeps its link", async (type, lengthMax) => {
  const { set, pass, messages } = await openChat(type);
  const long = "<".repeat(5_000);
  const huge = ["version.a", { title: long, advice: long, impact: `a${long}`, log: `${long}\n`.repeat(20) }] as const;
  set(huge);
  await pass(15, 15);
  set(huge, ...Array.from({ length: 50 }, (_, index) => crash(`${index}${long}`, `web-${index}`)));
  await pass(15, 15);
  const texts: string[] = messages().map(({ content, text }) => content ?? text);
  expect(texts.map((text) => [text.length <= lengthMax, /#\/attention>?$/.test(text)])).toEqual([
    [true, true],
    [true, true],
  ]);
});

it.each<[Chat, Record<string, string>, object]>([
  ["discord", {}, { message: "You are being rate limited.", retry_after: 99.5, global: false }],
  ["slack", { "retry-after": "100" }, {}],
  ["telegram", {}, { ok: false, description: "Too Many Requests: retry after 100", parameters: { retry_after: 100 } }],
])("%s gets nothing during the pause that it asks for, not even a test", async (type, headers, body) => {
  const { set, pass, state, heard, patch, receiver, failure } = await openChat(type);
  state.answer = (response) => response.writeHead(429, headers).end(JSON.stringify(body));
  set(offline("shed"));
  await pass(15, 15);
  state.answer = (response) => response.end();
  await patch({ metadata: { annotations: { [testAnnotation]: "1" } }, spec: { timeZone: "UTC" } });
  await pass(99, 33);
  expect([heard.length, await failure()]).toEqual([1, "it answers 429"]);
  expect((await receiver()).status.test?.error).toMatch(/^it has asked for a pause: try again in \d+ s$/);
  await pass(1);
  expect([heard.length, await failure()]).toEqual([2, undefined]);
});

it("Discord gets no message while its bucket of requests is empty", async () => {
  const { set, pass, state, heard } = await openChat("discord");
  const headers = { "x-ratelimit-remaining": "0", "x-ratelimit-reset-after": "59.5" };
  state.answer = (response) => response.writeHead(200, headers).end('{"id":"1"}');
  set(offline("shed"));
  await pass(15, 15);
  set();
  await pass(58, 29);
  expect(heard).toHaveLength(1);
  await pass(2);
  expect(heard).toHaveLength(2);
});

it.each<[Chat, number, string, string]>([
  ["discord", 404, '{"message": "Unknown Webhook", "code": 10015}', " (Unknown Webhook): check the address"],
  ["slack", 410, "channel_is_archived", " (channel_is_archived): check the address"],
  ["slack", 403, `the token ${secret} is wrong`, ": check the credentials"],
  ["telegram", 400, '{"description": "Bad Request: chat not found"}', " (Bad Request: chat not found)"],
  ["telegram", 400, '{"parameters": {"migrate_to_chat_id": -1007}}', ": change the receiver's chat to -1007"],
  ["telegram", 401, `{"description": "bot123456:${secret} is unknown"}`, ": check the credentials"],
  ["telegram", 502, "<html>".repeat(100_000), ""],
])("an error of %s with %i is explained, without the token (%#)", async (type, status, body, words) => {
  const { pass, state, patch, receiver } = await openChat(type);
  await pass(1);
  state.answer = (response) => response.writeHead(status).end(body);
  await patch({ metadata: { annotations: { [testAnnotation]: "1" } } });
  await pass(1);
  expect((await receiver()).status.test?.error).toBe(`it answers ${status}${words}`);
});

it("Telegram needs a token, which may also be part of the address", async () => {
  const { pass, patch, receiver, heard, origin } = await openAlertBench({ type: "telegram", chat: "1" });
  await patch({ metadata: { annotations: { [testAnnotation]: "1" } } });
  await pass(1);
  expect((await receiver()).status.test?.error).toContain("the bot's token is missing");
  await patch({ metadata: { annotations: { [testAnnotation]: "2" } }, spec: { url: `${origin}/bot1:${secret}/` } });
  await pass(1);
  expect(heard.map(({ url }) => url)).toEqual([`/bot1:${secret}/sendMessage`]);
});

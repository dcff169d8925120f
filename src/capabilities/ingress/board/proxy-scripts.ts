/** The Lua scripts for what HAProxy cannot do by itself. A proxy loads only those that one of its Ingresses needs. */
import type { Passwords } from "../contract/password-file.ts";
import { escapeAsHex } from "../contract/path-pattern.ts";
import type { ProxyPlan } from "./proxy-plan.ts";

/** The header in which the script names the pool to call. */
export const signInHeader = "bramble-sign-in";

/** Returns the scripts by file name. `signInSocket` is where the proxy listens for its own sign-in requests. */
export function renderScripts({ pools, passwords }: ProxyPlan, signInSocket: string): ReadonlyMap<string, string> {
  const scripts = new Map<string, string>();
  if (pools.some(({ settings }) => settings.bodyBytesMax !== undefined)) scripts.set("limit.lua", limitScript);
  if (passwords.size > 0) scripts.set("password.lua", passwordScript(passwords));
  if (pools.some(({ signInPool }) => signInPool !== undefined)) scripts.set("sign-in.lua", signInScript(signInSocket));
  return scripts;
}

const limitScript = `-- Ends the connection of a request when its body has used up txn.room.
if filter == nil then return end
local Limit = { id = "limit", flags = filter.FLT_CFG_FL_HTX }
Limit.__index = Limit

function Limit:new()
  return setmetatable({}, Limit)
end

function Limit:http_headers(txn, message)
  if message:is_resp() then return end
  self.room = txn:get_var("txn.room")
  if self.room then filter.register_data_filter(self, message.channel) end
end

function Limit:http_payload(txn, message)
  self.room = self.room - message:input()
  -- The mark at the body's end counts as a byte. HAProxy sends no answer from here.
  if self.room < -1 then txn:done() end
end

core.register_filter("limit", Limit, function(class) return class end)
`;

function passwordScript(lists: ReadonlyMap<string, Passwords>): string {
  const users = (passwords: Passwords) =>
    Array.from(passwords, ([user, hash]) => `["${escapeAsHex(user)}"] = "${escapeAsHex(hash)}"`).join(", ");
  return String.raw`-- Sets txn.admitted if the request has the password of a user in the list.
local lists = {
${Array.from(lists, ([name, passwords]) => `  ["${name}"] = { ${users(passwords)} },`).join("\n")}
}
local alphabet = "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"

-- Apache's variant of MD5 crypt, the default of htpasswd.
local function apr1(txn, password, salt)
  local function md5(text) return txn.c:digest(text, "md5") end
  local text = password .. "$apr1$" .. salt .. md5(password .. salt .. password):rep(#password // 16 + 1):sub(1, #password)
  local bits = #password
  while bits > 0 do
    text = text .. (bits & 1 == 1 and "\0" or password:sub(1, 1))
    bits = bits >> 1
  end
  local sum = md5(text)
  for round = 0, 999 do
    local first, last = sum, password
    if round & 1 == 1 then first, last = password, sum end
    sum = md5(first .. (round % 3 > 0 and salt or "") .. (round % 7 > 0 and password or "") .. last)
  end
  local letters = ""
  for _, places in ipairs({ { 1, 7, 13 }, { 2, 8, 14 }, { 3, 9, 15 }, { 4, 10, 16 }, { 5, 11, 6 }, { 12 } }) do
    local value = 0
    for _, place in ipairs(places) do value = value << 8 | sum:byte(place) end
    for _ = 0, #places do
      letters = letters .. alphabet:sub((value & 63) + 1, (value & 63) + 1)
      value = value >> 6
    end
  end
  return letters
end

local function matches(txn, list, hash, password)
  local salt, letters = hash:match("^%$apr1%$(.-)%$(.*)$")
  if salt then return apr1(txn, password, salt) == letters end
  local encoded = hash:match("^{SS?HA}(.*)$")
  if not encoded then return txn.f:http_auth(list) == 1 or txn.f:http_auth(list) == true end
  local bytes = txn.c:b64dec(encoded)
  return txn.c:sha1(password .. bytes:sub(21)) == bytes:sub(1, 20)
end

-- Hashes are slow on purpose, and a browser sends the password with every request.
local accepted = {}

core.register_action("password", { "http-req" }, function(txn, list)
  local user, password = txn.f:http_auth_user(), txn.f:http_auth_pass()
  local hash = user and password and #password <= 255 and lists[list][user]
  if not hash then return end
  local proof = txn.c:sha2(hash .. password)
  if accepted[hash] ~= proof and not matches(txn, list, hash, password) then return end
  accepted[hash] = proof
  txn:set_var("txn.admitted", true)
end, 1)
`;
}

function signInScript(socket: string): string {
  return String.raw`-- Asks a sign-in service about a request, and sets txn.admitted if it agrees.
local unsent = {}
for name in ("connection content-length expect keep-alive te transfer-encoding upgrade"):gmatch("%S+") do unsent[name] = true end

local function variables(txn)
  local uri, scheme, host = txn.f:pathq(), txn:get_var("txn.scheme"), txn.f:req_hdr("host") or ""
  return {
    host = txn:get_var("txn.host"), server_name = txn:get_var("txn.host"), http_host = host, best_http_host = host,
    scheme = scheme, pass_access_scheme = scheme, request_method = txn.f:method(), remote_addr = txn.f:req_hdr("x-real-ip"),
    request_uri = uri, escaped_request_uri = txn.c:url_enc(uri, "query"),
  }
end

-- Returns the status and the values of each header, or nothing.
local function ask(request)
  local socket = core.tcp()
  socket:settimeout(10)
  local line = socket:connect("${socket}") and socket:send(request) and socket:receive("*l")
  local status, headers = line and tonumber(line:match("^HTTP/%S+ (%d+)")), {}
  while status and line and line ~= "" do
    line = socket:receive("*l")
    local name, value = (line or ""):match("^([^:]+):%s*(.*)$")
    if name then
      headers[name:lower()] = headers[name:lower()] or {}
      table.insert(headers[name:lower()], value)
    end
  end
  socket:close()
  if line then return status, headers end
end

core.register_action("sign_in", { "http-req" }, function(txn, pool, method, host, target, page, passed)
  local values = variables(txn)
  local function filled(text) return (text:gsub("%$([%w_]+)", values)) end
  local own = {
    ["host"] = filled(host), ["${signInHeader}"] = pool,
    ["x-original-url"] = filled("$scheme://$http_host$request_uri"), ["x-original-method"] = values.request_method,
    ["x-original-uri"] = values.request_uri, ["x-auth-request-redirect"] = values.request_uri,
    ["x-forwarded-host"] = values.http_host, ["x-forwarded-method"] = values.request_method, ["x-forwarded-uri"] = values.request_uri,
  }
  local lines = { method .. " " .. filled(target) .. " HTTP/1.1", "connection: close", "content-length: 0" }
  for name, value in pairs(own) do table.insert(lines, name .. ": " .. value) end
  for name, all in pairs(txn.http:req_get_headers()) do
    if not own[name] and not unsent[name] then
      for index = 0, #all do table.insert(lines, name .. ": " .. all[index]) end
    end
  end

  local status, headers = ask(table.concat(lines, "\r\n") .. "\r\n\r\n")
  if not status or status < 200 or status >= 500 then return end
  if status < 300 then
    for name in passed:gmatch("[^,]+") do
      for _, value in ipairs(headers[name] or {}) do txn.http:req_add_header(name, value) end
    end
    txn:set_priv(headers["set-cookie"])
    txn:set_var("txn.admitted", true)
    return
  end
  local kept = { ["content-type"] = { "text/plain" } }
  for _, name in ipairs({ "set-cookie", "www-authenticate", "location" }) do kept[name] = headers[name] end
  local body = "The sign-in service of this site answers " .. status .. ".\n"
  if status == 401 and page ~= "-" then status, kept["location"] = 302, { filled(page) } end
  txn:done({ status = status, headers = kept, body = body })
end, 6)

-- The service may have renewed the visitor's session.
core.register_action("sign_in_cookies", { "http-res" }, function(txn)
  for _, value in ipairs(txn:get_priv() or {}) do txn.http:res_add_header("set-cookie", value) end
end)
`;
}

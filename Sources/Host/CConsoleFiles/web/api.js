// Addresses of pages, and requests to the node.
// The session is no cookie: browsers send those to every port of a host, and also when another site makes them.

export const sessionKey = `martlet-session ${location.pathname}`;

export class Problem extends Error {
  /** @param {number} status Of HTTP; 0: there was no answer.
   * @param {string} cause */
  constructor(status, cause) {
    super(cause);
    this.status = status;
  }

  /** @param {unknown} error */
  static of(error) {
    return error instanceof Problem ? error : new Problem(0, `this node does not respond (${error}); every other node has the same console`);
  }
}

/** @param {Query} query */
function search(query) {
  const given = Object.entries(query).filter(([, value]) => value !== undefined && value !== "");
  return given.length ? `?${new URLSearchParams(given.map(([key, value]) => [key, String(value)]))}` : "";
}

/** @param {string} page @param {Query} query */
export const address = (page, query = {}) => `#/${page}${search(query)}`;

/** The page that is open. */
export function route() {
  const [page, query] = location.hash.slice(2).split("?");
  return { page: page || "cluster", query: Object.fromEntries(new URLSearchParams(query)) };
}

/** The address of the same page with other choices, from the beginning of its list.
 * @param {Query} changes */
export const varied = (changes) => address(route().page, { ...route().query, page: undefined, next: undefined, ...changes });

/** @param {string} path @param {RequestInit} options */
async function send(path, options) {
  const headers = { ...options.headers, "Martlet-Session": localStorage.getItem(sessionKey) ?? "" };
  const response = await fetch(`api/${path}`, { ...options, headers });
  if (!response.ok) throw new Problem(response.status, (await response.text()).trim());
  return response;
}

/** @template Answer @param {string} name @param {Query} query @param {AbortSignal} [signal] @returns {Promise<Answer>} */
export async function get(name, query = {}, signal) {
  return (await send(name + search(query), { signal })).json();
}

/** @template [Answer=string] @param {string} name @param {object} body @returns {Promise<Answer>} */
export async function post(name, body) {
  return (await send(name, { method: "POST", body: JSON.stringify(body), headers: { "Content-Type": "application/json" } })).json();
}

/** The server-sent events of a page, until it throws. EventSource cannot send the session's header.
 * @param {string} name @param {Query} query @param {AbortSignal} signal @returns {AsyncGenerator<object>} */
export async function* events(name, query, signal) {
  const response = await send(name + search(query), { signal, headers: { Accept: "text/event-stream" } });
  const reader = /** @type {ReadableStream} */ (response.body).pipeThrough(new TextDecoderStream()).getReader();
  for (let rest = ""; ; ) {
    // A node that stands still closes nothing, and its last page must not pass for live.
    const silence = setTimeout(() => reader.cancel(), 30_000);
    const { value } = await reader.read().finally(() => clearTimeout(silence));
    if (value === undefined) throw Problem.of("its updates have stopped");
    const blocks = (rest + value).split("\n\n");
    rest = blocks.pop() ?? "";
    for (const block of blocks) {
      const data = block.slice(block.indexOf("\ndata: ") + "\ndata: ".length);
      yield block.startsWith("event: page") ? JSON.parse(data) : new Problem(parseInt(data), data.replace(/^\d+ /, ""));
    }
  }
}

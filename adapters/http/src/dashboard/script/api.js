// Client for the control API. If the API requires a token, the user is prompted for it, and it is kept until the tab is closed.

const TOKEN = "evenkeel-token";

// The API rejected the request. The message says how to fix the problem.
class ApiError extends Error {}
// No response arrived, or the error response came from a proxy instead of the API.
class NetworkError extends Error {}

const REQUEST_TIMEOUT = 8000;

async function request(path, { method = "GET", headers = {}, body, signal } = {}) {
  for (;;) {
    const token = sessionStorage.getItem(TOKEN);
    const response = await fetch(path, {
      method,
      signal: signal ?? AbortSignal.timeout(REQUEST_TIMEOUT),
      cache: "no-store",
      headers: {
        ...headers,
        ...(token === null ? {} : { Authorization: `Bearer ${token}` }),
        ...(body === undefined ? {} : { "Content-Type": "application/json" }),
      },
      body: body === undefined ? undefined : JSON.stringify(body),
    }).catch((error) => {
      throw new NetworkError(error.message);
    });
    if (response.ok) return response;
    if (response.status !== 401) {
      const problem = await response.json().catch(() => ({}));
      if (problem.detail === undefined && response.status >= 500) throw new NetworkError(`HTTP status ${response.status}`);
      throw new ApiError(problem.detail ?? `HTTP status ${response.status}`);
    }
    // A concurrent request may already have obtained a new token.
    if (token === sessionStorage.getItem(TOKEN)) await promptForToken(token !== null);
  }
}

// Sends a request and reads the whole response body. A truncated body counts as no response.
async function fetchBody(path, options, read = (response) => response.json()) {
  const response = await request(path, options);
  return read(response).catch((error) => {
    throw new NetworkError(error.message);
  });
}

// Options for slow requests, whose response is computed from the whole flight record.
const longTimeout = () => ({ signal: AbortSignal.timeout(120000) });

let tokenPrompt = null;

// Prompts for the token. Concurrent requests share one dialog.
function promptForToken(wasWrong) {
  tokenPrompt ??= new Promise((resolve) => {
    const input = createElement("input", { id: "token", type: "password", required: true, autocomplete: "off", spellcheck: "false", pattern: "[!-~]+", title: "visible ASCII characters, without spaces", "aria-describedby": "token-help" });
    const dialog = createElement("dialog", { "aria-labelledby": "token-title" },
      createElement("form", {},
        createElement("h2", { id: "token-title" }, "This fleet requires a token"),
        createElement("p", { id: "token-help", role: wasWrong ? "alert" : undefined },
          wasWrong ? "Invalid token. " : "", "The token is in the file that was passed to --token-file when the fleet was started. It is stored until this tab is closed."),
        createElement("label", { for: "token" }, "Token"),
        input,
        createElement("button", { type: "submit", class: "primary" }, "Continue")));
    // The page cannot work without the token. Browsers close a dialog at a second Escape, even if the first was prevented.
    dialog.addEventListener("cancel", (event) => event.preventDefault());
    dialog.addEventListener("close", () => dialog.isConnected && dialog.showModal());
    dialog.addEventListener("submit", (event) => {
      event.preventDefault();
      sessionStorage.setItem(TOKEN, input.value);
      dialog.close();
      dialog.remove();
      tokenPrompt = null;
      resolve();
    });
    document.body.append(dialog);
    dialog.showModal();
  });
  return tokenPrompt;
}

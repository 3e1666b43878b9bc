// User actions: sends them to the control API and shows the result.

const TOAST_DURATION = 12000;
let toastTimer = 0;

// Shows a message at the bottom of the page, until the user dismisses it or TOAST_DURATION has passed.
function showToast(text, failed = false) {
  byId("toast-text").textContent = text;
  byId("toast-close").hidden = text === "";
  byId("toast").dataset.failed = String(failed);
  clearTimeout(toastTimer);
  if (text !== "") toastTimer = setTimeout(hideToast, TOAST_DURATION);
}

const hideToast = () => showToast("");

// Sends a request, and shows what the controller says will happen, or why it refuses. Returns whether it succeeded.
async function sendAction(path, method, body) {
  try {
    const response = await request(path, { method, body });
    await tryRefreshFleet();
    showToast(response.headers.get("Evenkeel-Effect") ?? "The request was accepted.");
    pollSoon();
    return true;
  } catch (error) {
    showToast(error instanceof ApiError ? `The request was rejected: ${error.message}.` : "The request failed: the controller is not responding.", true);
    return false;
  }
}

// Refreshes the fleet's status. The next poll reports a failure.
const tryRefreshFleet = () => refreshFleet().catch(() => {});

// Asks the user to confirm an irreversible action.
function confirmAction(question, consequence, verb) {
  // A double-click asks twice.
  if (document.querySelector("dialog[open]")) return Promise.resolve(false);
  return new Promise((resolve) => {
    const dialog = createElement("dialog", { "aria-labelledby": "confirm-title", "aria-describedby": "confirm-text" },
      createElement("h2", { id: "confirm-title" }, question),
      createElement("p", { id: "confirm-text" }, consequence),
      createElement("div", { class: "choice" },
        createElement("button", { type: "button", click: () => dialog.close() }, "Cancel"),
        // The second click of a double-click that opened the dialog is not a confirmation.
        createElement("button", { type: "button", class: "primary", click: (event) => event.detail <= 1 && dialog.close("yes") }, verb)));
    dialog.addEventListener("close", () => {
      dialog.remove();
      resolve(dialog.returnValue === "yes");
    });
    document.body.append(dialog);
    dialog.showModal();
  });
}

// Returns a sentence for a confirmation about the problem that a group has, or an empty string.
function warningAbout(name) {
  const { action, conditions } = latest.fleet.groups[name]?.verdict ?? { action: "none" };
  return action === "none" || conditions.length === 0 ? "" : ` Note that the group has a problem: ${conditions[0].message}.`;
}

async function suspend() {
  if (await confirmAction(`Suspend ${latest.fleet.fleet}?`, "Its executors will be released, and none will be created until you unsuspend the fleet.", "Suspend")) {
    await sendAction("/v1/fleet/suspension", "PUT", { suspended: true });
  }
}

const unsuspend = () => sendAction("/v1/fleet/suspension", "PUT", { suspended: false });
const resume = () => sendAction("/v1/fleet/resume", "POST");

async function downloadFlightRecord() {
  const button = byId("flight");
  // A disabled button would lose the focus.
  if (button.ariaDisabled === "true") return;
  button.ariaDisabled = "true";
  try {
    const record = await fetchBody("/v1/flight", longTimeout(), (response) => response.blob());
    const link = createElement("a", { href: URL.createObjectURL(record), download: `${latest.fleet?.fleet ?? "fleet"}.flight.jsonl` });
    link.click();
    // By then the browser has started to read the blob.
    setTimeout(() => URL.revokeObjectURL(link.href), 60000);
    showToast(`${link.download} contains the controller's inputs and actions. To view it, run: evenkeel report ${link.download}`);
  } catch (error) {
    showToast(error instanceof ApiError ? `Cannot download the flight record: ${error.message}.` : "The controller is not responding.", true);
  } finally {
    button.ariaDisabled = null;
  }
}

// User actions: sends them to the control API and shows the result.

let toastTimer = 0;

// Shows a message at the bottom of the page. A success disappears after a few seconds; an error stays until the next message.
function showToast(text, failed = false) {
  const toast = byId("toast");
  toast.textContent = text;
  toast.dataset.failed = String(failed);
  clearTimeout(toastTimer);
  if (!failed) toastTimer = setTimeout(() => toast.replaceChildren(), 8000);
}

// Sends a request and shows the error if it fails. Otherwise shows the sentences that `describe` derives from the fleet's new
// status. Returns whether it succeeded.
async function sendAction(describe, path, method, body) {
  try {
    await request(path, { method, body });
    const isCurrent = await tryRefreshFleet();
    showToast(isCurrent ? describe().filter((sentence) => sentence).join(" ") : "The request was accepted, but its effect is not known yet.");
    pollSoon();
    return true;
  } catch (error) {
    showToast(error instanceof ApiError ? `The request was rejected: ${error.message}.` : "The request failed: the controller is not responding.", true);
    return false;
  }
}

// Refreshes the fleet's status, and returns whether that succeeded. The next poll reports a failure.
const tryRefreshFleet = () => refreshFleet().then(() => true, () => false);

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

async function suspend() {
  const { fleet } = latest;
  const count = pluralize(sumOf(fleet, "current"), "executor");
  if (await confirmAction(`Suspend ${fleet.fleet}?`, `Its ${count} will be released, and none will be created until you unsuspend the fleet.`, "Suspend")) {
    await sendAction(() => ["The fleet is suspended."], "/v1/fleet/suspension", "PUT", { suspended: true });
  }
}

const resumeFleet = (action) =>
  action === "resume"
    ? sendAction(() => ["The failures are forgotten.", obstacleOf()], "/v1/fleet/resume", "POST")
    : sendAction(() => ["The suspension is lifted.", obstacleOf()], "/v1/fleet/suspension", "PUT", { suspended: false });

async function downloadFlightRecord() {
  const button = byId("flight");
  button.disabled = true;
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
    button.disabled = false;
  }
}

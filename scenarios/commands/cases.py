"""What is measured. Each case makes its input in the given size, and runs the commands that read it."""

import json
import tomllib
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from pathlib import Path

from scenarios.commands import pasts
from scenarios.commands.author import EVERY_SLOT, MONTHLY, Author
from scenarios.commands.bench import OPERATOR, Bench
from scenarios.jobs.contracts import addresses
from scenarios.processes import ROOT, node_program
from scenarios.proxy import Proxy

# scripts/pack.sh leaves the package's content here.
PACKAGE = ROOT / "target/npm/sdk"
REAL_RUNS = 6
TELEMETRY_ROUTES = ("/status", "/metrics", "/health/live", "/health/ready")


def endpoint(bench: Bench) -> tuple[str, ...]:
    return ("--node-url", bench.proxy.url, "--contract-addr", bench.founding.contracts["attestation_center"])


def executions(bench: Bench, runs: int) -> None:
    author = Author(bench)
    first_block = bench.chain.block().number
    with bench.running_nodes():
        workflow = author.publish(author.payout(runs))
        bench.wait_for(f"{runs} runs", lambda: min(bench.token.balances(author.payees).values()) >= runs)
        bench.route("GET /workflows/ID/runs", "authors", f"/workflows/{workflow}/runs")
    bench.author("status of a script", "status", workflow)
    bench.author("status --csv", "status", workflow, "--csv", "items.csv", once=True)
    bench.command("verify", "ditto-operator", "workflow", "verify", "--from-block", first_block, *endpoint(bench))
    bench.node_command("ledger", "aggregator", "ledger")
    bench.node_command("evidence", "aggregator", "evidence")


def workflows(bench: Bench, count: int) -> None:
    author = Author(bench)
    account = ("--account", author.account)
    ids = [author.publish(author.payment(f"payment-{index}")) for index in range(1, count)]
    bench.author("publish the last one", "publish", author.payment("last"), "--key", author.key, "--yes", once=True)
    bench.author("status of a new one", "status", ids[-1])
    bench.author("list", "list", *account, shows="last")
    bench.author("list --owner", "list", "--owner", author.owner, shows="last")
    bench.author("watch --once", "watch", "--once", *account)
    for name, subject in {"pause": ids[:1], "cancel": ids[:1], "revoke": account, "account close": account}.items():
        bench.author(f"{name} --dry-run", *name.split(), *subject, "--key", author.key, "--dry-run")
    npm_actions(author, ids[0])
    with bench.running_nodes():
        bench.route("GET /account/ADDRESS", "authors", f"/account/{author.account}")
        for path in TELEMETRY_ROUTES:
            bench.route(f"GET {path}", "telemetry", path)
        for name in ("status", "doctor", "config check", "top --once"):
            bench.node_command(f"operator {name}", OPERATOR, *name.split())
        bench.node_command("aggregator doctor", "aggregator", "doctor")
    for name in ("check", "operators", "pending"):
        bench.command(f"ditto-network {name}", "ditto-network", name, *endpoint(bench))


def npm_actions(author: Author, workflow: int) -> None:
    if not PACKAGE.exists():
        return
    bench = author.bench
    network = json.loads(bench.run("ditto-operator", "workflow", "network", "--network", bench.file))
    manifest = tomllib.loads((author.payment("from-dapp") / "workflow.toml").read_text())
    account = {"account": author.account}
    actions: dict[str, Mapping[str, object]] = {
        "listWorkflows": account,
        "preparePublish": {"manifest": manifest},
        "preparePause": {"id": workflow},
        "prepareCancel": {"id": workflow},
        "prepareDeposit": {**account, "amount": "1 gwei"},
        "prepareWithdraw": {**account, "to": author.owner, "amount": "1 gwei"},
        "prepareSend": {**account, "to": author.owner, "token": bench.token.address, "amount": "all"},
        "prepareRevoke": account,
        "prepareClose": account,
    }
    script = (Path(__file__).with_name("action.mjs"), PACKAGE, bench.proxy.url, author.owner)
    for action, parameters in actions.items():
        bench.command(f"npm {action}", node_program(), *script, json.dumps({"network": network, **parameters}), action)


def edits(bench: Bench, count: int) -> None:
    author = Author(bench)
    for amount in range(1, count + 1):
        author.publish(author.payment("edited", amount=amount))
    publish = ("publish", author.payment("edited", amount=count + 1), "--key", author.key, "--json")
    workflow = json.loads(bench.author("publish an edit", *publish, once=True))["workflow"]
    bench.author("status after edits", "status", workflow)
    bench.author("list after edits", "list", "--account", author.account)
    bench.author("list --all", "list", "--all", "--account", author.account)
    with bench.running_nodes():
        bench.route("GET /workflow/ID after edits", "authors", f"/workflow/{workflow}")


def age(bench: Bench, runs: int) -> None:
    """A new payment, an old one and an old script. All then run a few times, so that their last runs have logs."""
    author = Author(bench)
    new, old = (author.publish(author.payment(name, EVERY_SLOT)) for name in ("new", "old"))
    bench.author("status, new, before any run", "status", new)
    old_script = author.publish(author.payout(2 * runs))
    for workflow in (old, old_script):
        pasts.write_runs(bench, author.account, workflow, runs)
    payees = [*addresses("new", 1), *addresses("old", 1), *author.payees]
    with bench.running_nodes():
        bench.wait_for("the last runs", lambda: min(bench.token.balances(payees).values()) >= REAL_RUNS)
        bench.route("GET /workflow/ID, new", "authors", f"/workflow/{new}")
        bench.route("GET /workflow/ID, old", "authors", f"/workflow/{old}")
    bench.author("status, new", "status", new)
    bench.author("status, old", "status", old, shows=f"executed  {runs // 1000}")
    bench.author("status, old script", "status", old_script)
    bench.author("status --csv, old script", "status", old_script, "--csv", "old.csv", once=True)
    edit = author.payout(2 * runs, "// An edit.\n")
    bench.author("publish --dry-run, old script", "publish", edit, "--key", author.key, "--dry-run")
    bench.author("list, old", "list", "--account", author.account)
    author.send("revoke", "--account", author.account)


def payroll(bench: Bench, rows: int) -> None:
    author = Author(bench)
    salaries = {person: 3000 + index for index, person in enumerate(addresses("employees", rows))}
    sheet = author.directory / "salaries.csv"
    sheet.write_text("Address,Amount\n" + "".join(f"{person},{amount}\n" for person, amount in salaries.items()))
    terms = ("--token", bench.token.address, "--total", sum(salaries.values()), "--cron", "0 9 1 * *", "--any-recipient")
    place = ("--account", author.account, "--out", author.directory)
    bench.author("payroll import", "import", "payroll", sheet, *terms, *place, once=True)
    project = author.directory / "payroll"
    # Payday is now.
    manifest = project / "workflow.toml"
    manifest.write_text("count = 1\n" + manifest.read_text().replace(MONTHLY, EVERY_SLOT))
    bench.author("payroll run", "run", project)
    # `test` needs a chain without operators.
    own_proxy, bench.proxy = bench.proxy, Proxy(bench, "fork-proxy", bench.start_anvil("fork", f"--fork-url {bench.chain.url}"))
    test = ("workflow", "test", project, "--rpc", bench.proxy.url)
    bench.command("payroll test", "ditto-operator", *test, once=True, shows="payroll executed")
    bench.proxy = own_proxy
    published = bench.author("payroll publish", "publish", project, "--key", author.key, "--json", once=True)
    workflow = json.loads(published)["workflow"]
    bench.author("payroll status, unpaid", "status", workflow)
    with bench.running_nodes():
        bench.wait_for("the salaries", lambda: all(bench.token.balances(list(salaries)).values()))
        bench.route("GET /workflow/ID of a payroll", "authors", f"/workflow/{workflow}")
    bench.author("payroll status --csv", "status", workflow, "--csv", "paid.csv", once=True)


def script(bench: Bench, kilobytes: int) -> None:
    code = ""
    while len(code) < kilobytes * 1000:
        code += f"export function fee{len(code)}(amount: bigint): bigint {{\n  return (amount * {len(code)}n) / 10_000n;\n}}\n"
    project = Author(bench).payout(1, code)
    for name in ("check", "build"):
        bench.command(name, "ditto-operator", "workflow", name, project)
    bench.author("run", "run", project)


def journal(bench: Bench, verdicts: int) -> None:
    metadata = json.loads(bench.run("ditto-operator", "journal", "export", "--config", bench.nodes[OPERATOR].config))["metadata"]
    pasts.write_export(bench.directory / "journal.json", metadata, bench.founding.slots.now(), verdicts)
    state = f'--set=state_dir="{bench.directory / "moved"}"'
    bench.node_command("journal import", OPERATOR, "journal", "import", "journal.json", state, once=True)
    export = ("journal", "export", "--to", "exported.json", state)
    bench.node_command("journal export", OPERATOR, *export, once=True, shows=f"{verdicts} verdicts")
    bench.node_command("journal check", OPERATOR, "journal", "check", state)


def history(bench: Bench, megabytes: int) -> None:
    state = bench.directory / "traced"
    pasts.write_history(state, megabytes)
    bench.node_command("trace", OPERATOR, "trace", 1, "--offline", f'--set=state_dir="{state}"', shows="2 calls")


@dataclass(frozen=True)
class Case:
    measure: Callable[[Bench, int], None]
    usual_size: int
    unit: str


CASES = {
    "executions": Case(executions, 6, "runs"),
    "workflows": Case(workflows, 6, "workflows"),
    "edits": Case(edits, 10, "edits"),
    "age": Case(age, 250_000, "runs"),
    "payroll": Case(payroll, 100, "rows"),
    "script": Case(script, 12, "kB"),
    "journal": Case(journal, 82_000, "verdicts"),
    "history": Case(history, 25, "MB"),
}

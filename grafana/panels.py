"""Builds the JSON of dashboards: panels, queries and variables."""

PROMETHEUS = {"type": "prometheus", "uid": "${datasource}"}

# Selects a job's nodes, limited to those chosen at the top of the dashboard. They all serve one target chain.
O = 'job="ditto-operator",instance=~"$operator"'
A = 'job="ditto-aggregator",instance=~"$aggregator"'
BOTH = 'job=~"ditto-operator|ditto-aggregator",instance=~"$operator|$aggregator"'

# A variable that takes several values, and all at first.
SEVERAL = {"multi": True, "includeAll": True, "current": {"text": ["All"], "value": ["$__all"]}}

# Share of capacity: yellow needs attention, red needs action.
SHARE = [(None, "green"), (0.5, "yellow"), (0.8, "red")]
# Events that should never happen.
NEVER = [(None, "green"), (1, "red")]
# Events that may happen, but should be looked at.
SELDOM = [(None, "green"), (1, "yellow")]

# Without this, a stat that has no value takes the colour of its first step, which is often green.
NO_VALUE: dict = {"type": "special", "options": {"match": "null+nan", "result": {"text": "none", "color": "transparent"}}}


def panel(kind, title, about, targets, unit, width, height, steps=None, **more):
    """`targets` are pairs of an expression and a legend; `steps` are the colours of a stat, each with the value from which it applies."""
    defaults = {"unit": unit, "min": 0}
    if kind == "timeseries":
        query = {"range": True}
        defaults["custom"] = {"fillOpacity": 10, "showPoints": "never"}
        options = {"legend": {"showLegend": True, "displayMode": "list", "placement": "bottom", "calcs": []},
                   "tooltip": {"mode": "multi", "sort": "desc"}}
    else:
        # A range's last value would stay on display after its node has stopped.
        query = {"instant": True, "range": False}
        steps = [{"value": value, "color": color} for value, color in steps or [(None, "blue")]]
        defaults |= {"thresholds": {"mode": "absolute", "steps": steps}, "noValue": "none", "mappings": [NO_VALUE]}
        options = {"reduceOptions": {"calcs": ["lastNotNull"]}, "colorMode": "background", "graphMode": "none"}
    return {
        "type": kind,
        "title": title,
        "description": about,
        "datasource": PROMETHEUS,
        "targets": [
            {"refId": chr(65 + at), "datasource": PROMETHEUS, "expr": expr, "legendFormat": legend, **query}
            for at, (expr, legend) in enumerate(targets)
        ],
        # `min=None`: the axis does not start at zero, which would flatten the curve.
        "fieldConfig": {"defaults": {key: value for key, value in (defaults | more).items() if value is not None}, "overrides": []},
        "options": options,
        "gridPos": {"w": width, "h": height},
    }


def graph(title, about, targets, unit="short", width=6, **more):
    return panel("timeseries", title, about, targets, unit, width, 7, **more)


def stat(title, about, expr, unit="short", width=3, steps=None, **more):
    return panel("stat", title, about, [(expr, "")], unit, width, 4, steps, **more)


def row(title):
    return {"type": "row", "title": title, "collapsed": False, "panels": [], "gridPos": {"w": 24, "h": 1}}


def quantiles(metric, where, by=""):
    """Median and 99th percentile, over all selected instances."""
    labels, legend = ("le, " + by, "{{" + by + "}} ") if by else ("le", "")
    rate = f"sum by ({labels}) (rate({metric}_bucket{{{where}}}[$__rate_interval]))"
    return [(f"histogram_quantile({q}, {rate})", f"{legend}p{round(100 * q)}") for q in (0.5, 0.99)]


def p99(metric, where):
    return quantiles(metric, where)[1][0]


def mean(metric, where, legend="mean"):
    total, count = (f"sum(rate({metric}_{part}{{{where}}}[$__rate_interval]))" for part in ("sum", "count"))
    return [(f"{total} / ({count} > 0)", legend)]


def rate(metric, where):
    """Events per second, over all selected instances."""
    return f"sum(rate({metric}{{{where}}}[$__rate_interval]))"


def rates(metric, where, by):
    legend = " ".join("{{" + label + "}}" for label in by.split(", "))
    return [(f"sum by ({by}) (rate({metric}{{{where}}}[$__rate_interval]))", legend)]


def lately(metric, where, window="15m"):
    """Number of events in a time window."""
    return f"sum(increase({metric}{{{where}}}[{window}]))"


def each(metric, where, legend="{{instance}}"):
    return [(f"{metric}{{{where}}}", legend)]


def stopped(where: str) -> str:
    """A 0 for each node that Prometheus cannot read. Such a node has no other series."""
    return f"up{{{where}}} == 0"


def per(total, count):
    """One rate divided by another, if that is not zero."""
    return f"{total} / ({count} > 0)"


def query_variable(name: str, label: str, where: str) -> dict:
    """A choice of one value of `label`, among the nodes that alerts.yml records."""
    return {
        "type": "query",
        "name": name,
        "label": name.replace("_", " "),
        "datasource": PROMETHEUS,
        "query": {"qryType": 1, "query": f"label_values(instance:ditto_network:info{{{where}}}, {label})", "refId": name},
        "refresh": 2,
    }


def variable(name, job):
    """A job's nodes on the chosen chain. It has no `allValue`, so that "All" means only these."""
    return query_variable(name, "instance", f'job="{job}",target_chain="$target_chain",network=~"$network"') | SEVERAL


def place(panels):
    """Fills rows from the left, like text."""
    x = y = height = 0
    for at, one in enumerate(panels):
        pos = one["gridPos"]
        if x + pos["w"] > 24:
            x, y, height = 0, y + height, 0
        pos["x"], pos["y"], one["id"] = x, y, at + 1
        x, height = x + pos["w"], max(height, pos["h"])
    return panels


def dashboard(uid, title, panels, variables):
    source = {"type": "datasource", "name": "datasource", "label": "Prometheus", "query": "prometheus",
              "current": {"text": "Ditto", "value": "ditto-prometheus"}}
    chain = query_variable("target_chain", "target_chain", 'job=~"ditto-operator|ditto-aggregator"')
    # Nodes up to release 0.4 name no network.
    network = query_variable("network", "network", 'target_chain="$target_chain"') | SEVERAL | {"allValue": ".*"}
    return {
        "uid": uid,
        "title": title,
        "tags": ["ditto"],
        "schemaVersion": 39,
        "version": 1,
        "editable": True,
        "graphTooltip": 1,
        "refresh": "10s",
        "time": {"from": "now-30m", "to": "now"},
        "links": [{"type": "dashboards", "tags": ["ditto"], "title": "Ditto", "tooltip": "", "icon": "external link",
                   "asDropdown": False, "keepTime": True, "includeVars": True, "targetBlank": False}],
        "templating": {"list": [source, chain, network, *variables]},
        "panels": place(panels),
    }

import type { AllowedCall, Manifest } from "@ditto/workflow/actions";

/** A script's manifest with "unlimited" for the daily limits that it lacks. Those of steps and payrolls are derived. */
export function unlimited(fields: object): Manifest {
  const manifest = fields as Manifest;
  const { policy } = manifest;
  if (manifest.steps?.length || "payments" in manifest || !Array.isArray(policy?.allow)) return manifest;
  const allow = policy.allow.map((entry: AllowedCall) => {
    if (entry.budget?.per_run !== undefined) return { ...entry, budget: { per_day: "unlimited", ...entry.budget } };
    return { budget: { per_day: "unlimited" }, ...entry };
  });
  return { ...manifest, policy: { max_fees_per_day: "unlimited", ...policy, allow } };
}

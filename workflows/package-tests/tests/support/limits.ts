import type { AllowedCall, Manifest } from "@ditto/workflow/actions";

function hasDerivedLimits(manifest: Manifest) {
  const { steps, triggers, interval, count } = manifest;
  const isSchedule = (trigger: unknown) => ["cron", "every"].some((key) => key in Object(trigger));
  const hasSchedule = Array.isArray(triggers) && triggers.some(isSchedule);
  return (steps?.length || "payments" in manifest) && (hasSchedule || interval || count);
}

/** The manifest with "unlimited" for the daily limits that it lacks, unless they are derived. */
export function unlimited(fields: object): Manifest {
  const manifest = fields as Manifest;
  const { policy } = manifest;
  if (hasDerivedLimits(manifest) || !Array.isArray(policy?.allow)) return manifest;
  const allow = policy.allow.map((entry: AllowedCall) => {
    if (entry.budget?.per_run !== undefined) return { ...entry, budget: { per_day: "unlimited", ...entry.budget } };
    return { budget: { per_day: "unlimited" }, ...entry };
  });
  return { ...manifest, policy: { max_fees_per_day: "unlimited", ...policy, allow } };
}

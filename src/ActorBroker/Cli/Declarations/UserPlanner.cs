using ActorBroker.Client;
using ActorBroker.Model.Security;

namespace ActorBroker.Cli.Declarations;

/// <summary>Plans the changes to SCRAM users. A password cannot be read, so the planner compares it by authenticating.</summary>
internal sealed class UserPlanner(DeclarationTarget target, ApplyPlan plan, CancellationToken cancellation)
{
    public async Task PlanAsync(List<DeclaredUser> users)
    {
        var existing = (await target.Admin.Users.DescribeAsync(null, cancellation))
            .ToDictionary(static user => user.Name,
                static user => user.Credentials.ToDictionary(one => one.Mechanism, one => one.Iterations));
        foreach (var user in users)
        {
            await plan.TryAsync(user.Line, $"user {user.Name}", () => PlanUserAsync(user, existing.GetValueOrDefault(user.Name) ?? []));
            existing.Remove(user.Name);
        }

        foreach (var (name, credentials) in existing.Where(_ => plan.Prunes).OrderBy(static user => user.Key, StringComparer.Ordinal))
        {
            Remove(name, [.. credentials.Keys]);
        }
    }

    private async Task PlanUserAsync(DeclaredUser user, Dictionary<ScramMechanism, int> current)
    {
        var wanted = user.Mechanisms ?? (current.Count > 0 ? [.. current.Keys] : [ScramMechanism.Sha512]);
        if (plan.Prunes && current.Keys.Except(wanted).ToList() is [_, ..] extra)
        {
            Remove(user.Name, extra);
        }

        // A mechanism that is not pruned gets the password too. Otherwise, a replaced password would still work.
        var mechanisms = user.IsInitial ? wanted.Except(current.Keys).ToList() : [.. wanted.Union(current.Keys.Where(_ => !plan.Prunes))];
        if (mechanisms is [])
        {
            return;
        }

        var password = plan.Resolve(user.Password ?? throw new DeclarationException(user.Line, "a new credential needs a password."));
        var (differs, writes) = (false, new List<(ScramMechanism Mechanism, int Iterations, PlannedField Field)>());
        foreach (var mechanism in mechanisms)
        {
            var (exists, name) = (current.TryGetValue(mechanism, out var old), DeclaredUser.NameOf(mechanism));
            var iterations = user.Iterations ?? (exists ? old : ScramCredential.LeastIterations);
            var matches = exists && old == iterations ? await MatchesAsync(user.Name, password, name) : false;
            differs |= matches == false;
            if (matches != true)
            {
                writes.Add((mechanism, iterations, exists && old != iterations
                    ? new PlannedField($"{name} iterations", $"{old}", $"{iterations}")
                    : new($"{name} password", null, DeclaredSecret.Mask)));
            }
        }

        if (writes.Count > 0)
        {
            var action = current.Count == 0 ? PlannedAction.Create : differs ? PlannedAction.Update : PlannedAction.Resend;
            plan.Add(new(action, "user", user.Name, WriteAsync)
            {
                Fields = writes.ConvertAll(static write => write.Field),
                IsLast = user.Name == target.Caller,
            });
        }

        async Task WriteAsync(CancellationToken token)
        {
            foreach (var (mechanism, iterations, _) in writes)
            {
                await target.Admin.Users.SetPasswordAsync(user.Name, password, mechanism, iterations, token);
            }
        }
    }

    /// <summary>Returns null if the listener cannot check the password, for example because it does not offer the mechanism.</summary>
    private async Task<bool?> MatchesAsync(string user, string password, string mechanism)
    {
        if (target.Options.Security is not { Sasl: not null } security)
        {
            return null;
        }

        await using var probe = new KafkaAdmin(new ClientOptions
        {
            BootstrapServers = target.Options.BootstrapServers,
            ClientId = "actorbroker-apply",
            ApiTimeoutMs = target.Options.ApiTimeoutMs,
            BootstrapTimeoutMs = target.Options.BootstrapTimeoutMs,
            PushMetrics = false,
            Security = new() { Tls = security.Tls, Sasl = new() { Mechanism = mechanism, UserName = user, Password = password } },
        });
        try
        {
            await probe.DescribeClusterAsync(cancellation);
            return true;
        }
        catch (KafkaException error)
        {
            return error is KafkaAuthenticationException && error.Message.Contains("invalid credentials", StringComparison.Ordinal)
                ? false
                : null;
        }
    }

    private void Remove(string user, List<ScramMechanism> mechanisms)
    {
        if (user == target.Caller)
        {
            plan.Warnings.Add($"the undeclared credentials of user {user} are kept, because this command runs as that user.");
            return;
        }

        plan.Add(new(PlannedAction.Delete, "user", $"{user} ({string.Join(", ", mechanisms.Select(DeclaredUser.NameOf))})", async token =>
        {
            foreach (var mechanism in mechanisms)
            {
                await target.Admin.Users.RemovePasswordAsync(user, mechanism, token);
            }
        }));
    }
}

using System.Collections.Immutable;

namespace ActorBroker.Services.Runtime;

/// <summary>The one place to which the parts of a node report their health. This class is thread-safe.</summary>
internal sealed class HealthBoard
{
    /// <summary>The part that reports while the node does not serve clients. Every other part is a service.</summary>
    public const string NodePart = "node";

    /// <summary>The check that reports <see cref="INodeService.Problem"/>.</summary>
    public const string StateCheck = "state";

    /// <summary>The check whose findings are for <c>doctor</c>, and do not make a service unhealthy.</summary>
    public const string AdviceCheck = "advice";

    private ImmutableList<Probe> probes = [];

    /// <summary>Adds a check until the token is canceled.</summary>
    /// <param name="read">Returns a description of what is wrong, or null. It must not block.</param>
    public void Add(string part, string check, Func<string?> read, CancellationToken until = default) =>
        AddMany(part, check, () => read() is { } text ? [text] : [], until);

    /// <summary>Adds a check that can have several findings, such as one for each failing query.</summary>
    public void AddMany(string part, string check, Func<IEnumerable<string>> read, CancellationToken until = default)
    {
        var probe = new Probe(part, check, read);
        ImmutableInterlocked.Update(ref probes, all => all.Add(probe));
        until.Register(() => ImmutableInterlocked.Update(ref probes, all => all.Remove(probe)));
    }

    /// <summary>Runs the checks of one part, or of all parts.</summary>
    public IReadOnlyList<HealthFinding> Read(string? part = null, bool includesAdvice = false) =>
    [
        .. Volatile.Read(ref probes).Where(probe => (part is null || probe.Part == part) && (includesAdvice || probe.Check != AdviceCheck))
            .SelectMany(Run),
    ];

    private static HealthFinding[] Run(Probe probe)
    {
        try
        {
            return [.. probe.Read().Select(text => new HealthFinding(probe.Part, probe.Check, text))];
        }
        catch (Exception error)
        {
            return [new(probe.Part, probe.Check, $"the {probe.Check} check of {probe.Part} failed: {error.Message.TrimEnd('.')}")];
        }
    }

    private sealed record Probe(string Part, string Check, Func<IEnumerable<string>> Read);
}

/// <param name="Text">A sentence without its full stop. It can name topics and errors, so only authorized users may see it.</param>
internal sealed record HealthFinding(string Part, string Check, string Text);

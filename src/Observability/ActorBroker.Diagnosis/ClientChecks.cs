using ActorBroker.Model.Figures;
using ActorBroker.Platform;
using ActorBroker.Protocol;

namespace ActorBroker.Diagnosis;

/// <summary>Names the clients that keep failing, with one finding for each reason, however many nodes and instances it affects.</summary>
internal static class ClientChecks
{
    private const int MaxFindings = 10;

    public static IEnumerable<Finding> Of(IReadOnlyList<SelfReport> nodes)
    {
        // Nothing is known about a client that has not authenticated, except its address. Its reason changes once it is throttled.
        var causes = nodes.SelectMany(static node => node.FailingClients)
            .GroupBy(static one => one.Principal is null
                ? (one.Kind, one.Address, "", "")
                : (one.Kind, one.Principal, one.Subject, one.Code))
            .Select(static same => same.ToList()).OrderBy(static same => same.Min(static one => one.QuietMs)).ToList();
        var findings = causes.Take(MaxFindings).Select(Describe);
        return causes.Count <= MaxFindings ? findings : findings.Append(Finding.Warning(
            $"clients keep failing for {causes.Count - MaxFindings} more reasons", "actorbroker bundle lists them in reports.json"));
    }

    private static Finding Describe(List<FailingClient> failures)
    {
        var first = failures[0];
        var others = failures.Select(static failure => failure.Address).Distinct().Count() - 1;
        var client = first.DescribeClient() + (others > 0 ? $", like clients at {others} more address(es)," : "");
        var reasons = string.Join("; ", failures.Select(static failure => failure.Code.TrimEnd('.')).Distinct().Take(2));
        var error = first.Message is { } message ? $"{first.Code}: {message.TrimEnd('.')}" : first.Code;
        var (what, advice) = first.Kind switch
        {
            ClientFailureKind.Produce => ($"sends records that topic {first.Subject} rejects with {error}", AdviseProducer(first)),
            ClientFailureKind.Request => ($"sends {first.Subject} requests that fail with {error}", AdviseMember(first.Code)),
            ClientFailureKind.UnknownTopic => (
                $"keeps requesting topic {first.Subject}, which does not exist",
                $"Correct the name in the client, or run actorbroker topics create {Quote(first.Subject)}"),
            ClientFailureKind.Denied => (
                $"is denied {first.Code} on {first.Subject}: {first.Message}",
                first.Command is { } command
                    ? $"If it should have that permission, run {command}"
                    : "Check the client's user and its ACLs"),
            ClientFailureKind.Authentication => (
                $"fails to authenticate on {first.Subject}: {reasons}", "Correct the client's credentials and SASL mechanism"),
            ClientFailureKind.Tls => (
                $"fails the TLS handshake on {first.Subject}: {reasons}",
                "Check the client's security.protocol, its trust store and its own certificate"),
            ClientFailureKind.Limit => (
                $"cannot connect to {first.Subject}: {reasons}", "Have the client reuse or close its connections, or raise the limit"),
            _ => ($"is disconnected from {first.Subject}: {reasons}", "Check the client's port, security.protocol and version"),
        };
        var count = $"{failures.Sum(static failure => failure.Count)} failure(s), "
            + $"the last {failures.Min(static one => one.QuietMs) / 1_000} s ago";
        return Finding.Warning($"{client} {what} ({count})", advice) with
        {
            Topic = first.Kind == ClientFailureKind.Produce ? first.Subject : null,
        };
    }

    private static string AdviseProducer(FailingClient failure) => failure.Code switch
    {
        nameof(ErrorCode.MessageTooLarge) or nameof(ErrorCode.RecordListTooLarge) =>
            $"Send smaller batches, or run actorbroker configs alter -t {Quote(failure.Subject)} --add-config max.message.bytes=BYTES",
        nameof(ErrorCode.InvalidTimestamp) =>
            "Correct the producer's clock or timestamps, or raise the topic's message.timestamp.after.max.ms or before.max.ms",
        _ => "Correct the producer, or the topic's settings. A producer with acks=0 is not notified, and its records are lost",
    };

    private static string AdviseMember(string error) => error switch
    {
        nameof(ErrorCode.InconsistentGroupProtocol) => "Give the members of a group a common assignor, and other applications other groups",
        nameof(ErrorCode.InvalidSessionTimeout) =>
            "Set its session.timeout.ms between groups.min-session-timeout and groups.max-session-timeout",
        nameof(ErrorCode.FencedInstanceId) or nameof(ErrorCode.UnreleasedInstanceId) => "Give each instance its own group.instance.id",
        nameof(ErrorCode.InvalidTransactionTimeout) => "Lower its transaction.timeout.ms, or raise transactions.max-timeout",
        _ => "Correct the client's settings",
    };

    private static string Quote(string name) => CommandArgument.IsExpressible(name) ? CommandArgument.Quote(name) : "NAME";
}

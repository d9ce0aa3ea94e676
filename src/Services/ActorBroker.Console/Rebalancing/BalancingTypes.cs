using System.Text.Json;
using System.Text.Json.Serialization;
using ActorBroker.Balancing;
using ActorBroker.Metadata.Balancing;
using ActorBroker.WebConsole.Http;

namespace ActorBroker.WebConsole.Rebalancing;

/// <summary>A <see cref="BalanceRequest"/> in the HTTP API.</summary>
internal sealed record BalancingBody(
    string Operation, IReadOnlyList<int>? Brokers = null, string? Topic = null, int? ReplicationFactor = null,
    bool? LeadersOnly = null, bool? AllowFewerRacks = null, bool? AllowOffline = null)
{
    /// <exception cref="ProblemException">A field is missing, or does not apply to the operation.</exception>
    public BalanceRequest ToRequest()
    {
        var operation = Operation switch
        {
            "rebalance" => BalanceOperation.Rebalance,
            "decommission" => BalanceOperation.Decommission,
            "maintenance" => BalanceOperation.Maintenance,
            "replication-factor" => BalanceOperation.ReplicationFactor,
            _ => throw ProblemException.BadInput("'operation' must be rebalance, decommission, maintenance or replication-factor."),
        };
        Require("brokers", Brokers is [_, ..], operation is BalanceOperation.Decommission or BalanceOperation.Maintenance);
        Require("topic", Topic is [_, ..], operation == BalanceOperation.ReplicationFactor);
        Require("replicationFactor", ReplicationFactor is not null, operation == BalanceOperation.ReplicationFactor);
        return new BalanceRequest(operation)
        {
            Brokers = [.. (Brokers ?? []).Distinct()],
            Topics = Topic is [_, ..] ? [Topic] : [],
            ReplicationFactor = ReplicationFactor < 1
                ? throw ProblemException.BadInput("'replicationFactor' must be at least 1.")
                : ReplicationFactor ?? 0,
            LeadersOnly = Allow("leadersOnly", LeadersOnly == true, operation == BalanceOperation.Rebalance),
            AllowFewerRacks = Allow("allowFewerRacks", AllowFewerRacks == true, operation != BalanceOperation.Maintenance),
            AllowOffline = Allow("allowOffline", AllowOffline == true, operation == BalanceOperation.Maintenance),
        };
    }

    private bool Allow(string field, bool isSet, bool applies) =>
        isSet && !applies ? throw ProblemException.BadInput($"'{field}' does not apply to {Operation}.") : isSet;

    private void Require(string field, bool isSet, bool applies)
    {
        if (!Allow(field, isSet, applies) && applies)
        {
            throw ProblemException.BadInput($"'{field}' is required for {Operation}.");
        }
    }
}

/// <param name="Running">The number of reassignments that must complete first.</param>
internal sealed record BalancingPlanView(
    IReadOnlyList<BalancingBrokerRow> Brokers, IReadOnlyList<BalancingMoveRow> Moves, long Bytes, IReadOnlyList<string> Refusals,
    IReadOnlyList<string> Warnings, int Running);

internal sealed record BalancingBrokerRow(int Id, string? Rack, BrokerTotals Before, BrokerTotals After);

internal sealed record BalancingMoveRow(
    string Topic, int Partition, IReadOnlyList<int> From, IReadOnlyList<int> To, long Bytes, string Reason);

/// <param name="Job">The latest operation that was started on this node; null if there is none.</param>
internal sealed record BalancingOverview(IReadOnlyList<int> Draining, IReadOnlyList<int> Maintenance, BalancingJobView? Job);

/// <param name="State"><c>running</c>, <c>completed</c>, <c>canceled</c> or <c>failed</c>.</param>
/// <param name="Notes">What a running operation waits for, why it failed, or what is left to do after it.</param>
internal sealed record BalancingJobView(
    BalancingBody Request, string State, int DoneMoves, int TotalMoves, long DoneBytes, long TotalBytes, long? TimeLeftMs,
    IReadOnlyList<string> Notes);

internal sealed record BalancingCancellation(int RevertedMoves);

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(BalancingPlanView))]
[JsonSerializable(typeof(BalancingOverview))]
[JsonSerializable(typeof(BalancingCancellation))]
internal sealed partial class BalancingJson : JsonSerializerContext;

using ActorBroker.Client;
using ActorBroker.Model;
using ActorBroker.Model.Budgets;

namespace ActorBroker.Connect.Runtime;

/// <summary>Connects clients to the cluster as one principal.</summary>
/// <param name="Properties"><c>bootstrap.servers</c> and the security settings, by their Java names.</param>
internal sealed record ClientAccess(IReadOnlyDictionary<string, string> Properties)
{
    /// <summary>Gets the account from which this user's tasks lease their memory.</summary>
    public MemoryAccount Memory { get; init; } = MemoryBudget.Unlimited.AccountOf(null);

    /// <inheritdoc cref="ClientOptions.Connect"/>
    public Func<string, int, CancellationToken, ValueTask<Stream>>? Connect { get; init; }

    public ClientOptions CreateAdminOptions(Dictionary<string, string> settings) => new(Merge(settings)) { Connect = Connect };

    public ProducerOptions CreateProducerOptions(Dictionary<string, string> settings, bool isolatesInvalidRecords = false) =>
        new(Merge(settings)) { Connect = Connect, IsolatesInvalidRecords = isolatesInvalidRecords };

    public ConsumerOptions CreateConsumerOptions(
        Dictionary<string, string> settings, Func<long>? bufferLimit = null, Action<LogBreak>? onBreak = null) =>
        new(Merge(settings)) { Connect = Connect, BufferLimit = bufferLimit, OnBreak = onBreak };

    private PropertyValues Merge(Dictionary<string, string> settings) => new(Properties.Concat(settings));
}

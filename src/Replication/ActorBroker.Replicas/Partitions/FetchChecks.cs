using ActorBroker.Storage.Reading;

namespace ActorBroker.Replicas.Partitions;

/// <summary>The <see cref="DeferredReadChecks"/> of one fetch, for handlers, which do not reference the storage.</summary>
internal readonly struct FetchChecks()
{
    public DeferredReadChecks Deferred { get; } = new();

    /// <inheritdoc cref="DeferredReadChecks.TryComplete"/>
    public bool TryComplete() => Deferred.TryComplete();
}

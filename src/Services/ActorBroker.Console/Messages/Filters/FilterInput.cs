using ActorBroker.Client;

namespace ActorBroker.WebConsole.Messages.Filters;

/// <summary>A record with its decoded key and value.</summary>
internal readonly record struct FilterInput(ConsumeResult Source, ReadOnlyMemory<byte>? Key, ReadOnlyMemory<byte>? Value);

using ActorBroker.Client.Serdes;
using ActorBroker.WebConsole.Http;

namespace ActorBroker.WebConsole.Messages;

/// <summary>Selects the registry for records. There is no fallback, because two registries give one id to different schemas.</summary>
internal sealed class RecordRegistries
{
    private readonly Lock gate = new();
    private Showing.SchemaRegistry? external;

    public RecordCodec? For(ConsoleRequest request)
    {
        if (request.Services.Options.SchemaRegistry is not { } address)
        {
            return request.Services.RegistryHost is { } host ? NodeSchemaStore.CreateCodec(host, request.Hosted.Caller) : null;
        }

        lock (gate)
        {
            return (external ??= new Showing.SchemaRegistry(address)).Codec;
        }
    }
}

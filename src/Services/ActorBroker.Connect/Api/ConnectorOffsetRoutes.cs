using System.Buffers;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Connect.Herding;
using ActorBroker.Connect.Offsets;
using ActorBroker.Connect.Runtime;
using ActorBroker.Connect.State;

namespace ActorBroker.Connect.Api;

/// <summary>The routes that read, alter and reset a connector's offsets (KIP-875).</summary>
internal static class ConnectorOffsetRoutes
{
    private const string Path = ConnectorRoutes.Connector + "/offsets";
    private const int StopPollMs = 50;

    public static ConnectRoute[] All =>
    [
        new("GET", Path, "Returns a connector's committed offsets.", GetAsync),
        new("PATCH", Path, "Sets offsets of a stopped connector. A null offset resets its partition.", AlterAsync) { HasBody = true },
        new("DELETE", Path, "Resets all offsets of a stopped connector.", static call => ModifyAsync(call, null)),
    ];

    private static async Task<JsonNode?> GetAsync(ConnectCall call)
    {
        var connector = await call.FindAsync().ConfigureAwait(false);
        var positions = await RunAsync(call, connector, setup => call.Worker.Runtime.ReadOffsetsAsync(setup, call.Cancellation))
            .ConfigureAwait(false);
        var offsets = positions
            .Select(static one => new JsonObject { ["partition"] = ToJson(one.Partition), ["offset"] = ToJson(PublicPartOf(one.Offset)) });
        return new JsonObject { ["offsets"] = offsets.ToJsonArray() };
    }

    private static async Task<JsonNode?> AlterAsync(ConnectCall call)
    {
        var offsets = ConnectorInput.MembersOf(await call.ReadJsonAsync().ConfigureAwait(false), "The body").GetValueOrDefault("offsets");
        return offsets.ValueKind == JsonValueKind.Array && offsets.GetArrayLength() > 0
            ? await ModifyAsync(call, [.. offsets.EnumerateArray().Select(ReadPosition)]).ConfigureAwait(false)
            : throw ConnectorEditor.BadRequest("Partitions / offsets need to be provided for an alter offsets request");
    }

    private static SourcePosition ReadPosition(JsonElement item)
    {
        var members = ConnectorInput.MembersOf(item, "Each item of offsets");
        if (members.GetValueOrDefault("partition").ValueKind != JsonValueKind.Object || members.Keys.Except(["partition", "offset"]).Any())
        {
            throw new JsonException("Each item of offsets must have a partition object and an offset, and nothing else.");
        }

        try
        {
            var isReset = members.GetValueOrDefault("offset").ValueKind is JsonValueKind.Null or JsonValueKind.Undefined;
            return new(OffsetJson.ReadMap(members["partition"])!, isReset ? null : OffsetJson.ReadMap(members["offset"]));
        }
        catch (ArgumentException error)
        {
            throw ConnectorEditor.BadRequest(error.Message);
        }
    }

    private static async Task<JsonNode?> ModifyAsync(ConnectCall call, SourcePosition[]? positions)
    {
        var connector = await WaitUntilStoppedAsync(call).ConfigureAwait(false);
        await call.Worker.FenceAsync(call.Name, call.Cancellation).ConfigureAwait(false);
        var isComplete = await RunAsync(
            call, connector, setup => call.Worker.Runtime.AlterOffsetsAsync(setup, positions, call.Cancellation))
            .ConfigureAwait(false);
        var action = positions is null ? "reset" : "altered";
        return new JsonObject
        {
            ["message"] = isComplete
                ? $"The offsets for this connector have been {action} successfully"
                : $"The Connect framework-managed offsets for this connector have been {action} successfully. "
                    + "If the connector also stores offsets in another system, change them there too.",
        };
    }

    /// <summary>A task commits while it stops, which would overwrite the new offsets.</summary>
    private static async Task<StoredConnector> WaitUntilStoppedAsync(ConnectCall call)
    {
        while (await call.FindAsync().ConfigureAwait(false) is { Target: TargetState.Stopped } connector)
        {
            var replies = await call.Worker.BroadcastAsync(WorkerCommand.Describe, new(call.Name), call.Cancellation).ConfigureAwait(false);
            if (replies.All(static reply => reply.Tasks is []))
            {
                return connector;
            }

            await Task.Delay(TimeSpan.FromMilliseconds(StopPollMs), call.Worker.Host.Time, call.Cancellation).ConfigureAwait(false);
        }

        throw ConnectorEditor.BadRequest(
            "Connectors must be in the STOPPED state before their offsets can be modified. This can be done for the specified connector "
            + $"by issuing a 'PUT' request to the '/connectors/{call.Name}/stop' endpoint");
    }

    /// <summary>Runs an operation that may call the connector, and keeps secrets out of its failure.</summary>
    private static async Task<T> RunAsync<T>(ConnectCall call, StoredConnector connector, Func<ConnectorSetup, Task<T>> operation)
    {
        PreparedConnector? prepared = null;
        try
        {
            prepared = new PreparedConnector(call.Worker, connector);
            return await new TaskThreads(connector.Name).RunAsync(() => operation(prepared.RequireResolved().Setup))
                .WaitAsync(call.Cancellation).ConfigureAwait(false);
        }
        catch (Exception error) when (error is not OperationCanceledException)
        {
            var status = error switch
            {
                ArgumentException or PluginSettingsException => 400,
                KafkaException failure => ServiceException.StatusOf(failure.Error),
                _ => 500,
            };
            throw new ServiceException(status, "OFFSETS_FAILED", prepared?.Setup.Redact(error.Message) ?? error.Message);
        }
    }

    private static Dictionary<string, object?>? PublicPartOf(IReadOnlyDictionary<string, object?>? offset) =>
        offset?.Where(static member => !member.Key.StartsWith(PositionMember.PrivatePrefix, StringComparison.Ordinal)).ToDictionary();

    private static JsonNode? ToJson(IReadOnlyDictionary<string, object?>? map)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(buffer))
        {
            OffsetJson.WriteMap(writer, map);
        }

        return JsonNode.Parse(buffer.WrittenSpan);
    }
}

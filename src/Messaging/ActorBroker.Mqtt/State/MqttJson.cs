using System.Text.Json.Serialization;
using ActorBroker.Mqtt.Logs;

namespace ActorBroker.Mqtt.State;

/// <summary>The encoding of stored state and of the messages between nodes. A missing field has its type's default.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault,
    RespectNullableAnnotations = true)]
[JsonSerializable(typeof(NodeMessage))]
[JsonSerializable(typeof(StoredSession))]
[JsonSerializable(typeof(StoredProgress))]
[JsonSerializable(typeof(StoredSharedGroup))]
[JsonSerializable(typeof(StoredWill))]
[JsonSerializable(typeof(StoredBacklog))]
[JsonSerializable(typeof(MessageCopy))]
[JsonSerializable(typeof(LogStream[]))]
[JsonSerializable(typeof(RetainedMark[]))]
[JsonSerializable(typeof(StreamMark[]))]
internal sealed partial class MqttJson : JsonSerializerContext;

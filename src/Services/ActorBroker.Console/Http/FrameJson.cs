using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorBroker.WebConsole.Http;

/// <summary>The JSON of the frame. Each folder of endpoints has a context of its own like this one.</summary>
[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, UseStringEnumConverter = true)]
[JsonSerializable(typeof(Problem))]
[JsonSerializable(typeof(Login))]
[JsonSerializable(typeof(SessionInfo))]
internal sealed partial class FrameJson : JsonSerializerContext;

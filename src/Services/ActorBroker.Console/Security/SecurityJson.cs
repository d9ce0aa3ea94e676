using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorBroker.WebConsole.Security;

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web, UseStringEnumConverter = true)]
[JsonSerializable(typeof(IReadOnlyList<User>))]
[JsonSerializable(typeof(NewPassword))]
[JsonSerializable(typeof(IReadOnlyList<AclRow>))]
[JsonSerializable(typeof(GrantBody))]
[JsonSerializable(typeof(Why))]
[JsonSerializable(typeof(IReadOnlyList<QuotaRow>))]
[JsonSerializable(typeof(NewQuotas))]
[JsonSerializable(typeof(IReadOnlyList<TokenRow>))]
[JsonSerializable(typeof(IReadOnlyList<AuditRow>))]
[JsonSerializable(typeof(SecurityFeatures))]
internal sealed partial class SecurityJson : JsonSerializerContext;

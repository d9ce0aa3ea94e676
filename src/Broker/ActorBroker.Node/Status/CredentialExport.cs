using System.Text.Json.Serialization;
using ActorBroker.Model.Security;

namespace ActorBroker.Node.Status;

/// <summary>A cluster's SCRAM credentials, for a backup. Only the status socket serves them, never a listener.</summary>
/// <param name="Credentials">Null in the response of an earlier release, which reads the query as a group id.</param>
internal sealed record CredentialExport(IReadOnlyList<ExportedCredential>? Credentials);

[JsonSerializable(typeof(CredentialExport))]
internal sealed partial class CredentialExportJson : JsonSerializerContext;

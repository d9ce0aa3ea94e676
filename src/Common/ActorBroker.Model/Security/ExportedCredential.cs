namespace ActorBroker.Model.Security;

/// <summary>A user's credential for one mechanism. Property names are part of the backup format.</summary>
internal sealed record ExportedCredential(string Name, ScramMechanism Mechanism, ScramCredential Credential);

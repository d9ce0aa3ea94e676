namespace ActorBroker.Network.Tls;

/// <summary>A client that does not get in; the message says why, after "the client: closed,".</summary>
public sealed class TlsHandshakeException(string message, Exception? cause = null) : IOException(message, cause);

/// <summary>Files or settings that no encrypted connection can be made with; the message names the setting, the file, and what to do.</summary>
public sealed class TlsSettingsException(string message, Exception? cause = null) : Exception(message, cause);

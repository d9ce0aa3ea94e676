using System.Net;
using ActorBroker.Protocol;
using ActorBroker.Server.Access;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Server.Network;

/// <summary>What the network side has to say. Ids: 1000 listeners, 1100 connections, 1200 bad requests, 1300 logins.</summary>
internal static partial class NetworkTrace
{
    [LoggerMessage(1000, LogLevel.Information, "listener {Listener}: listening on {Address}, advertised as {Host}:{Port}")]
    public static partial void Listening(ILogger logger, string listener, EndPoint address, string host, int port);

    [LoggerMessage(1001, LogLevel.Warning,
        "listener {Listener}: the advertised address {Host}:{Port} is unreachable even from this machine ({Reason}); set the "
        + "advertised host and port of the listener to an address that clients can reach (advertised.listeners)")]
    public static partial void AdvertisedUnreachable(ILogger logger, string listener, string host, int port, string reason);

    [LoggerMessage(1007, LogLevel.Warning, "closed a connection: {Reason}")]
    public static partial void NoProxyHeader(ILogger logger, string reason);

    [LoggerMessage(1002, LogLevel.Error, "listener {Listener}: failed to accept a connection: {Reason}")]
    public static partial void AcceptFailed(ILogger logger, string listener, string reason);

    [LoggerMessage(1003, LogLevel.Warning,
        "aborted {Count} connections that still had requests in progress {Seconds:F1} s after shutdown started")]
    public static partial void ConnectionsCut(ILogger logger, int count, double seconds);

    [LoggerMessage(1004, LogLevel.Information,
        "listener {Listener}: new connections use the certificate {Name}, issued by {Issuer} and valid until {Day}")]
    public static partial void Certificate(ILogger logger, string listener, string name, string issuer, string day);

    [LoggerMessage(1005, LogLevel.Warning, "listener {Listener}: the certificate {Name} needs attention: {Problem}")]
    public static partial void OddCertificate(ILogger logger, string listener, string name, string problem);

    [LoggerMessage(1006, LogLevel.Error,
        "listener {Listener}: failed to load the changed TLS files; new connections use the previous ones: {Reason}")]
    public static partial void CertificateNotReloaded(ILogger logger, string listener, string reason);

    [LoggerMessage(1100, LogLevel.Debug, "{Client}: connected")]
    public static partial void Connected(ILogger logger, ConnectionInfo client);

    [LoggerMessage(1101, LogLevel.Debug, "{Client}: closed, {Reason}")]
    public static partial void Closed(ILogger logger, ConnectionInfo client, string reason);

    [LoggerMessage(1102, LogLevel.Warning,
        "listener {Listener}: rejected a connection from {Remote}: {Limit} connections are open, the maximum that {Setting} allows")]
    public static partial void Refused(ILogger logger, string listener, IPAddress remote, int limit, string setting);

    [LoggerMessage(1108, LogLevel.Warning, "listener {Listener}: rejected a connection from {Remote}: {Reason}")]
    public static partial void OverBudget(ILogger logger, string listener, IPAddress remote, string reason);

    [LoggerMessage(1103, LogLevel.Information, "{Client}: closed after {Seconds:F0} s without traffic (connections.max.idle.ms)")]
    public static partial void Idle(ILogger logger, ConnectionInfo client, double seconds);

    [LoggerMessage(1104, LogLevel.Warning, "suppressed {Count} more lines of kind {Kind} within {Seconds:F0} s")]
    public static partial void LinesLeftOut(ILogger logger, long count, EventId kind, double seconds);

    [LoggerMessage(1105, LogLevel.Warning,
        "{Client}: closed, it stalled in the middle of a request while other connections were waiting for memory "
        + "(queued.max.request.bytes)")]
    public static partial void Stalled(ILogger logger, ConnectionInfo client);

    [LoggerMessage(1106, LogLevel.Warning,
        "listener {Listener}: {Limit} connections are open, which is the limit (max.connections of the listener); new clients must wait")]
    public static partial void ListenerFull(ILogger logger, string listener, int limit);

    [LoggerMessage(1107, LogLevel.Information, "{Client}: closed, {Reason}")]
    public static partial void HandshakeFailed(ILogger logger, ConnectionInfo client, string reason);

    [LoggerMessage(1200, LogLevel.Warning, "{Client}: closed, {Reason}")]
    public static partial void BadFrame(ILogger logger, ConnectionInfo client, string reason);

    [LoggerMessage(1201, LogLevel.Warning, "{Client}: closed in the middle of a request, after {Bytes} bytes")]
    public static partial void TruncatedFrame(ILogger logger, ConnectionInfo client, int bytes);

    [LoggerMessage(1202, LogLevel.Warning, "{Client}: closed, the request header is malformed: {Reason}")]
    public static partial void BadHeader(ILogger logger, ConnectionInfo client, string reason);

    [LoggerMessage(1203, LogLevel.Warning, "{Client}: closed, the {Api} request (version {Version}, correlation id {CorrelationId}, client id {ClientId}) is malformed: {Reason}")]
    public static partial void BadRequest(ILogger logger, ConnectionInfo client, ApiKey api, short version, int correlationId, string? clientId, string reason);

    [LoggerMessage(1204, LogLevel.Warning, "{Client}: closed, API key {Api} is not supported (version {Version}, client id {ClientId})")]
    public static partial void UnknownApi(ILogger logger, ConnectionInfo client, short api, short version, string? clientId);

    [LoggerMessage(1205, LogLevel.Warning,
        "{Client}: closed, {Api} version {Version} is not supported; the supported versions are {MinVersion} to {MaxVersion} (client "
        + "id {ClientId})")]
    public static partial void UnsupportedVersion(ILogger logger, ConnectionInfo client, ApiKey api, short version, short minVersion, short maxVersion, string? clientId);

    [LoggerMessage(1206, LogLevel.Error, "{Client}: closed, the {Api} request (version {Version}, correlation id {CorrelationId}, client id {ClientId}) failed")]
    public static partial void RequestFailed(ILogger logger, Exception exception, ConnectionInfo client, ApiKey api, short version, int correlationId, string? clientId);

    [LoggerMessage(1207, LogLevel.Error, "{Client}: closed, the connection failed")]
    public static partial void ConnectionFailed(ILogger logger, Exception exception, ConnectionInfo client);

    [LoggerMessage(1209, LogLevel.Warning, "rejected {Count} {Api} request(s) of {Client} for {Subject}: {Reason}")]
    public static partial void ClientFailing(ILogger logger, ApiKey api, string client, string subject, long count, string reason);

    [LoggerMessage(1300, LogLevel.Debug, "{Client}: {Principal} authenticated with {Mechanism}")]
    public static partial void LoggedIn(ILogger logger, ConnectionInfo client, Principal principal, string mechanism);

    [LoggerMessage(1301, LogLevel.Warning, "{Client}: closed, authentication failed: {Reason}")]
    public static partial void LoginFailed(ILogger logger, ConnectionInfo client, string reason);

    [LoggerMessage(1302, LogLevel.Warning, "{Client}: closed, it sent {Api} (version {Version}) before authenticating")]
    public static partial void NotLoggedIn(ILogger logger, ConnectionInfo client, ApiKey api, short version);

    [LoggerMessage(1303, LogLevel.Information,
        "{Client}: closed, {Principal} did not re-authenticate before the session expired (connections.max.reauth.ms, or token expiry)")]
    public static partial void SessionExpired(ILogger logger, ConnectionInfo client, Principal principal);

    [LoggerMessage(1304, LogLevel.Information, "{Client}: closed, it did not authenticate within {Seconds:F0} s")]
    public static partial void LoginTimedOut(ILogger logger, ConnectionInfo client, double seconds);

    [LoggerMessage(1208, LogLevel.Information,
        "{Client}: closed, the {Api} request (version {Version}, correlation id {CorrelationId}, client id {ClientId}) expects no "
        + "response and failed: {Reason}")]
    public static partial void RequestRefused(ILogger logger, ConnectionInfo client, ApiKey api, short version, int correlationId, string? clientId, string reason);
}

using System.Net;

namespace ActorBroker.Services.Runtime;

/// <summary>A port on which this node's services listen.</summary>
/// <param name="Setting">The setting that configures the port, such as <c>amqp.listener</c>.</param>
/// <param name="CertificateExpiry">The end of the certificate in use; null without TLS.</param>
/// <param name="IsFull">Whether a messaging protocol has reached its limit of connections.</param>
internal sealed record PortStatus(string Setting, IPEndPoint Address, DateTimeOffset? CertificateExpiry, bool IsFull);

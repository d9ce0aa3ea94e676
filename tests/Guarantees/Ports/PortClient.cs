using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;

namespace ActorBroker.Guarantees.Ports;

/// <summary>What a protocol's clients can do.</summary>
[Flags]
internal enum Abilities
{
    None = 0,
    Passwords = 1,
    Keys = 2,
    Messages = 4,
    CreatesTopics = 8,
    CreatesQueues = 16,

    /// <summary>Its messages are stored in a queue instead of a topic.</summary>
    UsesQueue = 32,

    /// <summary>It sends messages, and cannot read them.</summary>
    OnlyWrites = 64,
}

/// <summary>A password or a shared access key, or a token if it expires.</summary>
internal sealed record Login(string User, string Secret, bool IsKey)
{
    public DateTimeOffset? Expires { get; init; }

    public string? Jwt => Expires is { } end
        ? $"{Encode("""{"alg":"none"}""")}.{Encode($$"""{"sub":"{{User}}","iat":1,"exp":{{end.ToUnixTimeSeconds()}}}""")}."
        : null;

    public string Signature
    {
        get
        {
            var resource = Uri.EscapeDataString("sb://127.0.0.1/");
            var end = (Expires ?? DateTimeOffset.UtcNow.AddHours(1)).ToUnixTimeSeconds();
            var hash = HMACSHA256.HashData(Encoding.UTF8.GetBytes(Secret), Encoding.UTF8.GetBytes($"{resource}\n{end}"));
            return $"SharedAccessSignature sr={resource}&sig={Uri.EscapeDataString(Convert.ToBase64String(hash))}&se={end}&skn={User}";
        }
    }

    private static string Encode(string json) => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(json));
}

/// <summary>Adapts one protocol. It has one connection, to a <see cref="Relay"/>, and throws when an operation is rejected.</summary>
/// <param name="api">A pattern for the protocol's name in the audit log.</param>
internal abstract class PortClient(string title, string api, Abilities abilities)
{
    protected const string Host = "127.0.0.1";

    public string Title => title;

    public string Api => api;

    /// <summary>Gets the name that the client gives itself; null if its library chooses one.</summary>
    public virtual string? ClientId => $"app-{Target}";

    public virtual string SubProtocol => "amqp";

    /// <summary>Gets or sets the existing topic or queue that the client uses.</summary>
    public string Target { get; set; } = "";

    /// <summary>Gets the objects to dispose, the last first, once the relay is closed.</summary>
    public Stack<IDisposable> Resources { get; } = [];

    /// <summary>Returns the topic that stores a target's messages.</summary>
    public virtual string TopicOf(string target) => Has(Abilities.UsesQueue) ? $"queue.{target}" : target;

    public bool Has(Abilities any) => (abilities & any) != 0;

    public abstract Task OpenAsync(int port, Login login, CancellationToken cancellation);

    /// <summary>Writes a message and waits for its acknowledgement, or makes another call that needs a permission.</summary>
    public abstract Task UseAsync(string body, CancellationToken cancellation);

    /// <summary>Waits for the next message.</summary>
    public virtual Task ReadAsync(CancellationToken cancellation) => throw new NotSupportedException();

    /// <summary>Creates a topic or a durable queue with one partition.</summary>
    public virtual Task CreateAsync(string name, CancellationToken cancellation) => throw new NotSupportedException();

    public virtual Task CloseAsync() => Task.CompletedTask;

    protected T Own<T>(T resource)
        where T : IDisposable
    {
        Resources.Push(resource);
        return resource;
    }
}

using System.Globalization;
using ActorBroker.Client;

namespace ActorBroker.Cli.Clients;

/// <summary>
/// Settings of a command's clients under Kafka's names. They come from a file, from single properties, and from options of the command, which count more.
/// </summary>
internal sealed class ClientSettings(ClientPropertiesFile file, string servers)
{
    /// <summary>What holds where nobody says anything: a command gives up sooner than a program that runs for days, and with several addresses those that swallow packets must leave time for the others.</summary>
    private readonly Dictionary<string, string> defaults = new()
    {
        ["client.id"] = "actorbroker-cli",
        ["bootstrap.timeout.ms"] = "5000",
        ["socket.connection.setup.timeout.ms"] = "2000",
    };

    private readonly Dictionary<string, string> told = [];

    public bool UsesRoundRobin => file.UsesRoundRobin;

    /// <summary>Sets what a command was told; null leaves what the file says.</summary>
    public ClientSettings With(string name, object? value)
    {
        if (value is not null)
        {
            told[name] = Convert.ToString(value, CultureInfo.InvariantCulture)!;
        }

        return this;
    }

    /// <summary>Sets what holds where the file says nothing.</summary>
    public ClientSettings Otherwise(string name, object value)
    {
        defaults[name] = Convert.ToString(value, CultureInfo.InvariantCulture)!;
        return this;
    }

    public ClientOptions Admin() => Otherwise("default.api.timeout.ms", 30_000).Bind(static values => ClientOptions.FromProperties(values));

    /// <summary>Returns the same settings of the file and the properties for other bootstrap servers.</summary>
    public ClientSettings At(string address) => new(file, address);

    /// <summary>Who is told how long producing may block means the first connection, too.</summary>
    public ProducerOptions Producer() => (Text("max.block.ms") is { } blockMs ? Otherwise("bootstrap.timeout.ms", blockMs) : this).Bind(static values => ProducerOptions.FromProperties(values));

    public ConsumerOptions Consumer() => Bind(static values => ConsumerOptions.FromProperties(values));

    /// <param name="mode">Who says that a record is done.</param>
    public ShareConsumerOptions ShareConsumer(ShareAcknowledgementMode mode) => With("share.acknowledgement.mode", mode).Bind(static values => ShareConsumerOptions.FromProperties(values));

    public IEnumerable<KeyValuePair<string, string>> RegistrySettings() => file.RegistrySettings();

    public bool IsTrue(string name) => bool.TryParse(Text(name), out var value) && value;

    public bool IsFalse(string name) => bool.TryParse(Text(name), out var value) && !value;

    private string? Text(string name) => told.GetValueOrDefault(name) ?? file.Text(name);

    private T Bind<T>(Func<IEnumerable<KeyValuePair<string, string>>, T> read)
    {
        try
        {
            var values = new Dictionary<string, string>(defaults);
            file.CopyTo(values);
            foreach (var (name, value) in told)
            {
                values[name] = value;
            }

            values["bootstrap.servers"] = servers;
            ClientJaasFile.Complete(values);
            return read(values);
        }
        catch (ClientPropertyException problem)
        {
            throw told.ContainsKey(problem.Property) ? CommandException.Usage(problem.Message) : file.Wrong(problem);
        }
    }
}

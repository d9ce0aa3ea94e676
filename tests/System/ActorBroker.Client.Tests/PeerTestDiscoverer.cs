using Xunit.Abstractions;
using Xunit.Sdk;

namespace ActorBroker.Client.Tests;

/// <summary>A test of an abstract class that runs against both brokers. The run against Apache Kafka is skipped without Kafka.</summary>
[XunitTestCaseDiscoverer("ActorBroker.Client.Tests.PeerTestDiscoverer", "ActorBroker.Client.Tests")]
public sealed class KafkaFactAttribute : FactAttribute;

/// <inheritdoc cref="KafkaFactAttribute"/>
[XunitTestCaseDiscoverer("ActorBroker.Client.Tests.PeerTestDiscoverer", "ActorBroker.Client.Tests")]
public sealed class KafkaTheoryAttribute : TheoryAttribute;

/// <summary>Skips inherited tests by the collection of the derived class, which an attribute of the method does not know.</summary>
public sealed class PeerTestDiscoverer(IMessageSink sink) : IXunitTestCaseDiscoverer
{
    public IEnumerable<IXunitTestCase> Discover(ITestFrameworkDiscoveryOptions options, ITestMethod method, IAttributeInfo attribute)
    {
        if (method.TestClass.TestCollection.DisplayName == KafkaCollection.Name && KafkaPeer.WhyNot is { } reason)
        {
            return [new XunitSkippedDataRowTestCase(sink, options.MethodDisplayOrDefault(), TestMethodDisplayOptions.None, method, reason)];
        }

        IXunitTestCaseDiscoverer standard = method.Method.GetParameters().Any() ? new TheoryDiscoverer(sink) : new FactDiscoverer(sink);
        return standard.Discover(options, method, attribute);
    }
}

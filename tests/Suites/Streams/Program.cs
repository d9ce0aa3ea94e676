using StreamsSuite;

if (args is not ["takeover", var bootstrap, var directory])
{
    Console.Error.WriteLine("Start this program with tests/Suites/Streams/takeover.");
    return 2;
}

return await new JavaTakeover(bootstrap, directory).RunAsync();

"""Slow consumers compare every byte, while nodes on real file systems remove segments and lose power. See Tests/Clients/README.md."""
